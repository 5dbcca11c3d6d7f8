package io.ostraka.sharding.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.User;
import io.ostraka.core.time.Clock;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.junit.jupiter.api.Test;

class DirectClientsTest {
    private final DirectClients clients = new DirectClients(Clock.SYSTEM);

    private void read(String application) {
        BsonDocument metadata = new BsonDocument("application", new BsonDocument("name", new BsonString(application)));
        clients.requested(
                new Client(1, "host", Optional.of(RawDocument.of(metadata)), User.NOBODY, false), "d.c", false, false);
    }

    private List<String> names() {
        return clients.toBson().getArray("clients").stream()
                .map(row -> row.asDocument().getString("appName").getValue())
                .toList();
    }

    @Test
    void theLeastRecentClientIsEvicted() {
        for (int i = 0; i < 2 * DirectClients.MAX_CLIENTS; i++) {
            read("once" + i);
            read("steady");
        }
        assertThat(names())
                .hasSize(DirectClients.MAX_CLIENTS)
                .startsWith("steady")
                .doesNotContain("once0");
        assertThat(clients.toBson().getInt64("evictedClients").getValue()).isEqualTo(DirectClients.MAX_CLIENTS + 1);
    }

    @Test
    void longNamesAreTruncatedBetweenCharacters() {
        String prefix = "a".repeat(DirectClients.MAX_NAME_LENGTH - 1);
        read(prefix + "😀".repeat(1_000));
        read(prefix + "😀");
        assertThat(names()).containsExactly(prefix);
    }
}
