package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import java.nio.file.Path;
import java.util.Collection;
import org.bson.BsonString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.TableProperties;

/** Each key here fills a block, and differs from the next only at its end, so a table's index repeats all of them. */
class LongEqualKeysTest {
    private static final int KEY_BYTES = 20_000;
    private static final int ENTRIES = 1_000;
    private static final long FILE_BYTES = 2 << 20;

    @TempDir
    Path directory;

    @Test
    void aCompactionHoldsAboutOneFileOfKeysInMemory() {
        assertThat(compactedTables())
                .isNotEmpty()
                .allSatisfy(table -> assertThat(table.getRawKeySize()).isLessThan(2 * FILE_BYTES));
    }

    @Test
    void theCachePinsOnlyASmallPartOfTheKeys() {
        assertThat(compactedTables().stream()
                        .mapToLong(TableProperties::getTopLevelIndexSize)
                        .sum())
                .isBetween(1L, (long) KEY_BYTES * ENTRIES / 8);
    }

    private Collection<TableProperties> compactedTables() {
        byte[] key = KeyString.builder()
                .add(new BsonString("x".repeat(KEY_BYTES)), false)
                .build()
                .bytes();
        IndexStore index = new IndexStore(7);
        try (StorageResources resources =
                        StorageResources.open(StorageLimits.forCache(1 << 28, "target_file_size_base=" + FILE_BYTES));
                Engine engine = Engine.open(directory, resources)) {
            // The two files overlap, so the compaction has to rewrite them.
            for (int first = 1; first <= 2; first++) {
                try (Batch batch = engine.batch()) {
                    for (int record = first; record <= ENTRIES; record += 2) {
                        index.put(batch, key, RecordId.of(record), new byte[0]);
                    }
                    engine.writeUnlogged(batch);
                }
                engine.flush();
            }
            return engine.withStore("compact the index", store -> {
                store.database().compactRange(store.handle(Family.INDEX));
                return store.database()
                        .getPropertiesOfAllTables(store.handle(Family.INDEX))
                        .values();
            });
        }
    }
}
