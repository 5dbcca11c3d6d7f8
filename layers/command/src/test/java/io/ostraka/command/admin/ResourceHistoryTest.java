package io.ostraka.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.Clock;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Test;

class ResourceHistoryTest {
    private final ResourceHistory history = new ResourceHistory(Clock.SYSTEM);

    /** Records a process that uses half a core, and whose heap is its age in seconds. */
    private void run(long seconds) {
        for (long second = 0; second <= seconds; second++) {
            history.add(new ResourceHistory.Sample(second * 1_000, second * 500_000_000, -1, second));
        }
    }

    @Test
    void intervalsBeforeTheStartAndUnknownMeasuresHaveNoValue() {
        run(20);
        Document series = history.series(20_000, 1_000);
        List<Double> cpu = series.getList("cpuCores", Double.class);
        assertThat(cpu.subList(0, 40)).containsOnlyNulls();
        assertThat(cpu.subList(40, 60)).containsOnly(0.5);
        assertThat(series.getList("heapBytes", Long.class)).endsWith(19L, 20L);
        assertThat(series.getList("residentBytes", Long.class)).containsOnlyNulls();
    }

    @Test
    void keepsADayAndForgetsWhatIsOlder() {
        long day = 86_400;
        run(3 * day);
        assertThat(history.series(3 * day * 1_000, day * 1_000 / 60).getList("cpuCores", Double.class))
                .containsOnly(0.5);
        assertThat(history.series(day * 1_000, 1_000).getList("cpuCores", Double.class))
                .containsOnlyNulls();
    }
}
