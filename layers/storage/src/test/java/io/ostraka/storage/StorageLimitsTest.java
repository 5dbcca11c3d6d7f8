package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.Directories;
import io.ostraka.core.key.RecordId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StorageLimitsTest {
    @Test
    void aLargeHostGetsLargerTablesAndMoreThreads() {
        StorageLimits small = StorageLimits.forHost(512 << 20, 2, "");
        StorageLimits large = StorageLimits.forHost(180L << 30, 64, "");
        assertThat(small.option(RocksOption.TARGET_FILE_SIZE_BASE)).isEqualTo(64 << 20);
        assertThat(large.option(RocksOption.TARGET_FILE_SIZE_BASE)).isEqualTo(256 << 20);
        assertThat(large.option(RocksOption.MAX_SUBCOMPACTIONS)).isEqualTo(8);
        assertThat(large.option(RocksOption.BLOCK_CACHE)).isEqualTo(70L << 30);
    }

    @Test
    void theRecordCacheGetsWhatTheOptionsLeave() {
        StorageLimits limits = StorageLimits.forHost(10L << 30, 2, "block_cache=5G; db_write_buffer_size=1024m;");
        assertThat(limits.withDiskReserve(0).withVerification(0).recordCacheBytes())
                .isEqualTo(2L << 30);
    }

    @Test
    void anInvalidOptionIsNamed() {
        for (String text : List.of(
                "atomic_flush=0",
                "block_size",
                "block_size=1",
                "block_size=4k;block_size=8k",
                "bytes_per_sync=17179869184g",
                "block_cache=1g",
                "write_buffer_size=1g",
                "db_write_buffer_size=1g")) {
            assertThatThrownBy(() -> StorageLimits.forHost(1 << 30, 2, text))
                    .isInstanceOf(CommandException.class)
                    .hasMessageContaining(text.split("=", -1)[0]);
        }
    }

    @Test
    void theOptionsReachRocksDb(@TempDir Path directory) throws IOException {
        List<String> options = List.of(
                "block_size=2048",
                "bytes_per_sync=7000",
                "compaction_readahead_size=65536",
                "max_background_jobs=5",
                "max_bytes_for_level_base=9000000",
                "max_subcompactions=3",
                "target_file_size_base=50000",
                "write_buffer_size=3000000");
        try (StorageResources resources = StorageResources.open(
                        StorageLimits.forCache(1 << 28, String.join(";", options) + ";rate_limiter_bytes_per_sec=1g"));
                Engine engine = Engine.open(directory, resources);
                Batch batch = engine.batch()) {
            assertThat(Files.readString(Directories.list(directory, "OPTIONS.*").getLast()))
                    .contains(options)
                    .contains("max_manifest_file_size=4194304");
            new RecordStore(1).put(batch, RecordId.of(1), new byte[100]);
            engine.writeUnlogged(batch);
            engine.flush();
            assertThat(resources.rateLimiter().orElseThrow().getTotalBytesThrough())
                    .isPositive();
            assertThat(engine.statistics()).containsEntry("tableFiles", 1L).containsEntry("level0Files", 1L);
        }
    }
}
