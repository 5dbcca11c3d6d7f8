package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.time.Cancellation;
import io.ostraka.testing.Seeds;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scans across long runs of deleted keys. */
class TombstoneScanTest {
    private static final IndexStore INDEX = new IndexStore(8);
    private static final int MAX_KEY = 1_000_000;

    private final NavigableSet<Integer> live = new TreeSet<>();
    private StorageResources resources;
    private Engine engine;

    @BeforeEach
    void open(@TempDir Path directory) {
        resources = StorageResources.open(StorageLimits.forCache(256 << 20));
        engine = Engine.open(directory, resources);
    }

    @AfterEach
    void close() {
        engine.close();
        resources.close();
    }

    private void write(IntStream puts, IntStream deletes) {
        try (Batch batch = engine.batch()) {
            puts.forEach(key -> {
                live.add(key);
                INDEX.put(batch, Keys.ofInt(key), RecordId.of(1), new byte[0]);
            });
            deletes.forEach(key -> {
                live.remove(key);
                INDEX.delete(batch, Keys.ofInt(key), RecordId.of(1));
            });
            var _ = engine.writeUnlogged(batch);
        }
    }

    private static List<Integer> read(StoreSnapshot snapshot, int low, int high, boolean backwards, int limit) {
        List<Integer> found = new ArrayList<>();
        try (Rows rows = INDEX.ranges(snapshot)) {
            boolean on = rows.seekRange(INDEX.from(Keys.ofInt(low)), INDEX.from(Keys.ofInt(high)), backwards);
            while (on && Keys.getInt(rows.key(), 4) >= low) {
                found.add(Keys.getInt(rows.key(), 4));
                on = found.size() < limit && (backwards ? rows.previous() : rows.next());
            }
        }
        return found;
    }

    /** Reads the first or last keys, and fails if a move skips so many keys that it checks for cancellation. */
    private void assertShortRead(boolean backwards, int limit) {
        try (StoreSnapshot snapshot = engine.read()) {
            assertThat(Cancellation.checkedBy(
                            () -> Assertions.fail("A move was long"),
                            () -> read(snapshot, 0, MAX_KEY, backwards, limit)))
                    .isEqualTo((backwards ? live.reversed() : live)
                            .stream().limit(limit).toList());
        }
    }

    @Test
    void aQueueWithAStuckJobNeverScansItsPast() {
        write(IntStream.of(0), IntStream.empty());
        for (int first = 1; first < 20_000; first += 20) {
            int start = first;
            write(IntStream.range(start, start + 20), IntStream.range(Math.max(1, start - 20), start));
            assertShortRead(false, 2);
        }
        try (StoreSnapshot snapshot = engine.read()) {
            assertThat(snapshot.emptyRanges(Family.INDEX).size()).isLessThan(50);
        }
    }

    @Test
    void anIndexedCounterNeverScansItsFormerValues() {
        write(IntStream.of(1, 2, 10), IntStream.empty());
        for (int value = 10; value < 20_000; value++) {
            write(IntStream.of(value + 1), IntStream.of(value));
            if (value % 20 == 0) {
                assertShortRead(true, 3);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMassDeletionIsScannedOnceAndThatScanCanBeKilled(boolean backwards) {
        write(IntStream.range(0, 30_000), IntStream.empty());
        engine.flush();
        write(IntStream.empty(), IntStream.range(1, 29_999));
        try (StoreSnapshot snapshot = engine.read()) {
            Runnable killed = () -> {
                throw ErrorCode.INTERRUPTED.because("killed");
            };
            assertThatThrownBy(() -> Cancellation.checkedBy(killed, () -> read(snapshot, 0, MAX_KEY, backwards, 2)))
                    .hasMessage("killed");
            assertThat(read(snapshot, 0, MAX_KEY, backwards, 3)).containsExactlyInAnyOrder(0, 29_999);
        }
        assertShortRead(backwards, 3);

        write(IntStream.of(15_000), IntStream.empty());
        assertShortRead(backwards, 3);

        try (Batch batch = engine.batch()) {
            INDEX.deleteAll(batch);
            var _ = engine.writeUnlogged(batch);
        }
        try (StoreSnapshot snapshot = engine.read()) {
            assertThat(snapshot.emptyRanges(Family.INDEX).size()).isZero();
        }
    }

    @Test
    void aRangeThatAnOldSnapshotFoundEmptyHidesNoLaterKey() {
        write(IntStream.range(0, 2_000), IntStream.range(0, 2_000));
        try (StoreSnapshot old = engine.read()) {
            write(IntStream.range(1_000, 1_500), IntStream.empty());
            for (int repeat = 0; repeat < 3; repeat++) {
                assertThat(read(old, 0, MAX_KEY, false, 1)).isEmpty();
                assertShortRead(false, 1_000);
                assertShortRead(true, 1_000);
            }
        }
    }

    @Test
    void everySnapshotReadsItsOwnKeys() {
        Random random = new Random(Seeds.fresh());
        int keys = 4_000;
        Map<StoreSnapshot, NavigableSet<Integer>> open = new LinkedHashMap<>();
        for (int round = 0; round < 400; round++) {
            int start = random.nextInt(keys);
            IntStream run = IntStream.range(start, Math.min(keys, start + random.nextInt(1_200)));
            switch (random.nextInt(8)) {
                case 0 -> write(run, IntStream.empty());
                case 1, 2, 3 -> write(IntStream.empty(), run);
                case 4 ->
                    IntStream.range(0, 300)
                            .forEach(_ -> write(
                                    IntStream.of(start),
                                    random.nextBoolean() ? IntStream.of(start) : IntStream.empty()));
                default -> write(random.ints(3, 0, keys), random.ints(3, 0, keys));
            }
            if (random.nextInt(60) == 0) {
                engine.flush();
            }
            open.put(engine.read(), new TreeSet<>(live));
            List<StoreSnapshot> snapshots = List.copyOf(open.keySet());
            for (int i = 0; i < 6; i++) {
                StoreSnapshot snapshot = i < 2 ? snapshots.getLast() : snapshots.get(random.nextInt(snapshots.size()));
                int low = random.nextBoolean() ? 0 : random.nextInt(keys);
                int high = random.nextBoolean() ? keys : random.nextInt(low, keys) + 1;
                boolean backwards = random.nextBoolean();
                NavigableSet<Integer> expected = open.get(snapshot).subSet(low, true, high, false);
                assertThat(read(snapshot, low, high, backwards, keys))
                        .isEqualTo(List.copyOf(backwards ? expected.reversed() : expected));
            }
            if (snapshots.size() > 6) {
                StoreSnapshot closed = snapshots.get(random.nextInt(snapshots.size()));
                open.remove(closed);
                closed.close();
            }
        }
    }

    @Test
    void theNumberOfRangesIsBounded() {
        EmptyRanges ranges = new EmptyRanges();
        for (int i = 0; i < 3 * EmptyRanges.MAX_RANGES; i++) {
            ranges.learn(Keys.ofInt(10 * i), Keys.ofInt(10 * i + 5), i);
            assertThat(ranges.size()).isLessThanOrEqualTo(EmptyRanges.MAX_RANGES);
            assertThat(ranges.skipFrom(Keys.ofInt(10 * i), i)).isEqualTo(Keys.ofInt(10 * i + 5));
            assertThat(ranges.skipFrom(Keys.ofInt(10 * i), i - 1)).isEqualTo(Keys.ofInt(10 * i));
        }
    }

    @Test
    void rangesWithLongKeysAreKeptWithinTheLimitOfBytes() {
        EmptyRanges ranges = new EmptyRanges();
        for (int i = 0; i < 100; i++) {
            byte[] start = Arrays.copyOf(Keys.ofInt(10 * i), 100_000);
            byte[] end = Arrays.copyOf(Keys.ofInt(10 * i + 5), 100_000);
            ranges.learn(start, end, i);
            assertThat(ranges.skipFrom(start, i)).isEqualTo(end);
            assertThat(ranges.size()).isLessThanOrEqualTo(10);
        }
    }
}
