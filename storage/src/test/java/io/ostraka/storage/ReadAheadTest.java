package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.time.Clock;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Scans several times more records than the cache holds, with sizes and gaps that change abruptly. */
@Timeout(120)
class ReadAheadTest {
    private static final RecordStore RECORDS = new RecordStore(7);

    @TempDir
    Path directory;

    private final StorageResources resources =
            StorageResources.open(new StorageLimits(16 << 20, 8 << 20, 4 << 20, 8 << 20, 2, 0), 4);
    private final List<Long> numbers = new ArrayList<>();
    private Engine engine;

    @BeforeEach
    void load() {
        engine = Engine.open(directory, resources);
        Random random = new Random(1);
        long number = 0;
        for (int stretch = 0; stretch < 24; stretch++) {
            int size = List.of(8, 2_000, 300, 20).get(stretch % 4);
            int step = List.of(1, 1, 50, 3, 100_000).get(stretch % 5);
            number += stretch % 7 == 0 ? 1L << 33 : 0;
            try (Batch batch = engine.batch()) {
                for (int i = 0; i < 5_000; i++) {
                    number += 1 + random.nextInt(step);
                    numbers.add(number);
                    int length = stretch % 6 == 5 && i == 2_500 ? 100_000 : size;
                    RECORDS.put(
                            batch,
                            RecordId.of(number),
                            ByteBuffer.allocate(length).putLong(number).array());
                }
                new RecordStore(RECORDS.ident() + 1).put(batch, RecordId.of(number), new byte[8]);
                engine.writeUnlogged(batch);
            }
        }
    }

    @AfterEach
    void close() {
        engine.close();
        resources.close();
    }

    private static void read(RecordScan scan, int count, List<Long> into) {
        for (int i = 0; i < count; i++) {
            byte[] value = scan.next();
            if (value == null) {
                return;
            }
            assertThat(ByteBuffer.wrap(value).getLong()).isEqualTo(scan.id().number());
            into.add(scan.id().number());
        }
    }

    @Test
    void concurrentScansSeeTheirSnapshotInOrder() {
        try (ReadView view = engine.read()) {
            try (Batch batch = engine.batch()) {
                for (int i = 0; i < numbers.size(); i += 9) {
                    RECORDS.delete(batch, RecordId.of(numbers.get(i)));
                }
                engine.writeUnlogged(batch);
            }
            IntStream.range(0, 6).parallel().forEach(_ -> {
                List<Long> found = new ArrayList<>();
                try (RecordScan scan = new RecordScan(view, RECORDS, 0).withReadAhead()) {
                    read(scan, Integer.MAX_VALUE, found);
                }
                assertThat(found.equals(numbers)).isTrue();
            });
        }
    }

    @Test
    void segmentsStopOnlyAtLargeRecordsAndAtTheEnd() {
        List<Long> stops = new ArrayList<>();
        try (ReadView view = engine.read()) {
            for (int next = 0; next < numbers.size(); next++) {
                try (ReadAhead ahead = new ReadAhead(view, RECORDS, resources.scanHelpers())) {
                    for (ReadAhead.Stored record = ahead.next(next == 0 ? 0 : numbers.get(next - 1));
                            record != null;
                            record = ahead.next(record.number())) {
                        assertThat(record.number()).isEqualTo(numbers.get(next++));
                    }
                }
                stops.add((long) next);
            }
        }
        assertThat(stops).containsExactly(27_500L, 57_500L, 87_500L, 117_500L, 120_000L);
    }

    @Test
    void anAbandonedReadAheadReturnsNothing() {
        try (ReadView view = engine.read();
                ReadAhead ahead = new ReadAhead(view, RECORDS, resources.scanHelpers())) {
            long before = Clock.SYSTEM.nanos();
            assertThat(ahead.next(0).number()).isEqualTo(numbers.getFirst());
            assertThat(ahead.abandonIfUnusedSince(before)).isFalse();
            assertThat(ahead.abandonIfUnusedSince(Clock.SYSTEM.nanos() + 1)).isTrue();
            assertThat(ahead.next(numbers.getFirst())).isNull();
        }
    }

    @Test
    void closingTheStoreEndsAScanWithAnError() {
        try (RecordScan scan = new RecordScan(engine.read(), RECORDS, 0).withReadAhead()) {
            read(scan, 12_000, new ArrayList<>());
            engine.close();
            assertThatThrownBy(scan::next).isInstanceOf(CommandException.class);
        }
    }
}
