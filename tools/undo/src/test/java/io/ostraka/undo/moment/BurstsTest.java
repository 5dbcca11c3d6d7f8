package io.ostraka.undo.moment;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.operation.TimeEncoding;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BurstsTest {
    private static final TimeEncoding TIMES = TimeEncoding.SIGNED;

    @Test
    void aBulkWriteStandsOutFromSteadyWrites() {
        List<Integer> millis =
                new ArrayList<>(IntStream.range(0, 50).map(i -> i * 100).boxed().toList());
        millis.addAll(Collections.nCopies(30, 2_040));
        millis.addAll(Collections.nCopies(20, 2_050));
        millis.addAll(List.of(2_030, 2_060, 9_000));
        List<Moment> found = new ArrayList<>();
        Bursts bursts = new Bursts(TIMES, found::add);

        millis.stream()
                .sorted()
                .map(each -> TIMES.first(each))
                .forEach(time -> bursts.add(new Moment("update", "d.c", time, time, 1)));
        bursts.finish();

        assertThat(found)
                .containsExactlyInAnyOrder(
                        new Moment("update", "d.c", TIMES.first(0), TIMES.first(4_900), 50),
                        new Moment("update", "d.c", TIMES.first(2_030), TIMES.first(2_060), 52),
                        new Moment("update", "d.c", TIMES.first(9_000), TIMES.first(9_000), 1));
    }
}
