package io.ostraka.node.heat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KeySamplingTest {
    private static RawDocument key(int value) {
        return new RawBuilder().put("k", value).build();
    }

    /** The limits are over ten standard deviations wide. */
    @Test
    void reservoirIsBoundedAndUnbiased() {
        double total = 0;
        double early = 0;
        for (int round = 0; round < 200; round++) {
            KeyReservoir reservoir = new KeyReservoir();
            for (int i = 0; i < 10_000; i++) {
                long weight = reservoir.draw();
                if (weight != 0) {
                    reservoir.add(key(i), weight);
                }
            }
            KeyReservoir.Sample sample = reservoir.finish();
            assertThat(sample.keys()).hasSizeLessThanOrEqualTo(KeyReservoir.MAX_KEYS);
            total += (double) sample.count() / 200;
            early += (double) sample.keys().stream()
                            .limit(100)
                            .filter(key -> key.get("k").asInt32().getValue() < 2_500)
                            .count()
                    / 200;
        }
        assertThat(total).isBetween(9_300.0, 10_700.0);
        assertThat(early).isBetween(21.0, 29.0);
    }

    @Test
    void historyThinsAndDropsOldWindows() {
        KeyHistory history = new KeyHistory(3_600_000);
        RawDocument keys = KeyHistory.pack(
                IntStream.range(0, 200).mapToObj(KeySamplingTest::key).toList());
        for (int time = 0; time < 50_000; time++) {
            history.add(new KeyHistory.Window(new UUID(0, 0), true, time, time + 1L, 1_000, 0, keys));
        }
        List<KeyHistory.Window> windows = history.since(0);
        assertThat(windows.stream().mapToLong(KeyHistory.Window::bytes).sum())
                .isLessThanOrEqualTo(KeyHistory.MAX_BYTES);
        assertThat(windows.getFirst().firstKeys(200)).hasSize(8);
        assertThat(windows.getFirst().count()).isEqualTo(1_000);
        assertThat(windows.getLast().firstKeys(200)).hasSize(200);
        history.expire(4_000_000);
        assertThat(history.since(0)).isEmpty();
    }

    @Test
    void aDayOfSamplesKeepsItsCountsAndKeysWithinTheLimit() {
        KeyHistory history = new KeyHistory();
        long day = 86_400_000;
        for (long time = 0; time < day; time += 120_000) {
            RawDocument keys = KeyHistory.pack(Collections.nCopies(8, key(time < day / 4 ? 1 : 2)));
            for (int collection = 0; collection < 60; collection++) {
                history.add(new KeyHistory.Window(new UUID(0, collection), true, time, time + 2_000, 100, 0, keys));
            }
        }
        List<KeyHistory.Window> windows = history.since(0);
        assertThat(windows.stream().mapToLong(KeyHistory.Window::bytes).sum()).isLessThan(KeyArchive.MAX_BYTES);
        assertThat(KeyArchive.merge(windows, day, 100)).hasSize(60).allSatisfy(whole -> {
            assertThat(whole.count()).isEqualTo(72_000);
            assertThat(whole.firstKeys(100))
                    .filteredOn(key -> key.get("k").asInt32().getValue() == 1)
                    .hasSizeBetween(22, 28);
        });
        history.expire(3 * day);
        assertThat(history.since(0)).isEmpty();
    }
}
