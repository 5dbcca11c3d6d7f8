package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ostraka.core.key.RecordId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BlockCompressorTest {
    private static final RecordStore STORE = new RecordStore(7);
    private static final int RECORDS = 3_000;

    @TempDir
    Path root;

    /** Each of 40 messages recurs, but rarely within one block. */
    private static byte[] message(int number) {
        byte[] text = new byte[250];
        new SplittableRandom(number % 40).nextBytes(text);
        return Arrays.copyOf(text, 500);
    }

    private long rewrittenBytes(BlockCompressor compressor, boolean load) {
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT.withCompressor(compressor));
                Engine engine = Engine.open(root.resolve("db"), resources)) {
            if (load) {
                try (Batch batch = engine.batch()) {
                    IntStream.rangeClosed(1, RECORDS)
                            .forEach(n -> batch.put(Family.RECORDS, STORE.key(RecordId.of(n)), message(n)));
                    engine.write(batch);
                }
            }
            engine.flush();
            engine.compact(Family.RECORDS, STORE.start(), STORE.end(), true, () -> {});
            try (StoreSnapshot snapshot = engine.read()) {
                IntStream.rangeClosed(1, RECORDS)
                        .forEach(n -> assertThat(snapshot.stored(Family.RECORDS, STORE.key(RecordId.of(n))))
                                .isEqualTo(message(n)));
            }
            return engine.files().tables().stream()
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    private static long bytesReadByThisThread() throws IOException {
        return Long.parseLong(
                Files.readAllLines(Path.of("/proc/thread-self/io")).getFirst().replaceAll("\\D", ""));
    }

    @Test
    void anUncachedScanReadsTheDictionaryOnce() throws IOException {
        assumeTrue(Files.isReadable(Path.of("/proc/thread-self/io")));
        long stored = rewrittenBytes(BlockCompressor.DEFAULT, true);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT.withVerification(0));
                Engine engine = Engine.open(root.resolve("db"), resources);
                StoreSnapshot snapshot = engine.read();
                Rows rows = snapshot.sequentialRows(Family.RECORDS, STORE.start(), STORE.end())) {
            assertThat(rows.first()).isTrue();
            long before = bytesReadByThisThread();
            assertThat(rows.skip(RECORDS)).isEqualTo(RECORDS - 1);
            assertThat(bytesReadByThisThread() - before).isLessThan(4 * stored);
        }
    }

    @Test
    void aStoreChangesItsCompressorAndTheDefaultUsesADictionary() {
        long raw = rewrittenBytes(BlockCompressor.NONE, true);
        assertThat(raw).isGreaterThan(500L * RECORDS);
        for (BlockCompressor perBlock : List.of(BlockCompressor.SNAPPY, BlockCompressor.ZLIB)) {
            assertThat(rewrittenBytes(perBlock, false)).isBetween(raw / 3, raw * 2 / 3);
        }
        for (BlockCompressor zstd : List.of(BlockCompressor.DEFAULT, BlockCompressor.ZSTD)) {
            assertThat(rewrittenBytes(zstd, false)).isLessThan(raw / 5);
        }
    }
}
