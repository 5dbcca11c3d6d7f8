package io.ostraka.command.cursor;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import java.util.List;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class CursorIndexTest {
    private static final RawDocument SESSION = RawDocument.of(BsonDocument.parse("{id: 1}"));

    private static List<CursorIndex.Owner> owners(Operation.Options options) {
        return CursorIndex.ownersOf(
                new Operation(1, Client.INTERNAL, "find", RawDocument.EMPTY, options, Deadline.never(Clock.SYSTEM), 0));
    }

    @Test
    void aCursorIsFoundByItsSessionTransactionAndConnectionUntilItIsRemoved() {
        Operation.Options plain = Operation.Options.of("db");
        List<List<CursorIndex.Owner>> cursors = List.of(
                owners(plain), owners(plain.inTransaction(SESSION, 7)), owners(plain.inTransaction(SESSION, 8)));
        CursorIndex index = new CursorIndex();
        for (int id = 0; id < cursors.size(); id++) {
            index.add(id, cursors.get(id));
        }
        assertThat(index.of(new CursorIndex.OfTransaction(SESSION, 7))).containsExactly(1L);
        assertThat(index.of(new CursorIndex.OfSession(SESSION))).containsExactlyInAnyOrder(1L, 2L);

        index.remove(1, cursors.get(1));
        assertThat(index.of(new CursorIndex.OfTransaction(SESSION, 7))).isEmpty();
        assertThat(index.of(new CursorIndex.OfSession(SESSION))).containsExactly(2L);
        assertThat(index.of(new CursorIndex.OfConnection(Client.INTERNAL.connection())))
                .containsExactlyInAnyOrder(0L, 2L);
    }
}
