package io.ostraka.undo.moment;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.operation.WriteId;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Test;

class PendingLinesTest {
    private final PendingLines pending = new PendingLines();

    private static BsonTimestamp at(int second) {
        return new BsonTimestamp(second, 0);
    }

    private static Line singles(int first, int last, int count) {
        return new Line.Writes(List.of("update"), "d.c", Optional.empty(), at(first), at(last), count, false);
    }

    private static Line command(int start, int first, int last, int count) {
        return new Line.Writes(
                List.of("update"), "d.c", Optional.of(new WriteId(at(start), 7)), at(first), at(last), count, false);
    }

    private static Line drop(int second) {
        return new Line.Ddl("drop", "d.c", "", false, at(second), at(second));
    }

    @Test
    void aCommandIsOneLineAcrossPausesAndOtherWrites() {
        pending.add(command(10, 500, 501, 1));
        pending.add(singles(400, 600, 54));
        assertThat(pending.takeWhole(at(300))).isEmpty();

        pending.add(command(10, 11, 12, 50));
        assertThat(pending.takeWhole(at(10))).containsExactly(singles(400, 600, 54), command(10, 11, 501, 51));
    }

    @Test
    void singleWritesFormRunsBetweenPauses() {
        List.of(singles(100, 110, 3), singles(50, 60, 2), singles(105, 108, 1), singles(114, 115, 2))
                .forEach(pending::add);
        assertThat(pending.takeWhole(at(48))).containsExactly(singles(100, 115, 6));

        pending.add(singles(40, 47, 5));
        assertThat(pending.takeAll()).containsExactly(singles(40, 60, 7));
    }

    @Test
    void eachDropIsALine() {
        pending.add(drop(5));
        pending.add(drop(6));
        assertThat(pending.takeWhole(at(4))).containsExactly(drop(6), drop(5));
    }

    @Test
    void onlyPendingCommandsAreExtended() {
        pending.add(command(10, 20, 21, 1));
        List.of(command(10, 11, 12, 2), command(9, 11, 12, 5), singles(11, 12, 5))
                .forEach(pending::extend);
        assertThat(pending.takeAll()).containsExactly(command(10, 11, 21, 3));
    }

    @Test
    void anOlderLineIsShownOnlyIfItIsAmongTheLargest() {
        LineLimit limit = new LineLimit();
        assertThat(IntStream.range(0, 100).filter(i -> limit.admit(command(i, i, i, 2))))
                .hasSize(LineLimit.OF_EACH_KIND);
        assertThat(limit.admit(command(1, 1, 1, 3))).isTrue();
        assertThat(limit.admit(drop(1))).isTrue();
    }
}
