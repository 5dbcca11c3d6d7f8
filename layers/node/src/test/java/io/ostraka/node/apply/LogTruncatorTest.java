package io.ostraka.node.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.storage.Batch;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.StoreSnapshot;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogTruncatorTest {
    private static final byte[] START = {1};
    private final LogTruncator truncator = new LogTruncator();
    private StorageResources resources;
    private Engine engine;

    @BeforeEach
    void open(@TempDir Path directory) {
        resources = StorageResources.open(StorageLimits.forCache(8 << 20));
        engine = Engine.open(directory, resources);
    }

    @AfterEach
    void close() {
        engine.close();
        resources.close();
    }

    private static byte[] key(int position) {
        return new byte[] {1, (byte) position};
    }

    private void write(Consumer<Batch> changes) {
        try (Batch batch = engine.batch()) {
            changes.accept(batch);
            var _ = engine.writeUnlogged(batch);
        }
    }

    private void put(int... positions) {
        write(batch -> IntStream.of(positions).forEach(position -> batch.put(Family.META, key(position), new byte[0])));
    }

    private List<Integer> truncate(int before) {
        write(batch -> truncator.truncate(batch, Family.META, START, key(before)));
        List<Integer> left = new ArrayList<>();
        try (StoreSnapshot snapshot = engine.read();
                Rows rows = snapshot.rows(Family.META, START, key(100))) {
            for (boolean found = rows.first(); found; found = rows.next()) {
                left.add((int) rows.key()[1]);
            }
        }
        return left;
    }

    @Test
    void aTruncationDeletesOnlyTheNewPartAndIncludedEntries() {
        put(1, 5, 6, 9);
        assertThat(truncate(5)).containsExactly(5, 6, 9);
        put(2);
        assertThat(truncate(6)).containsExactly(2, 6, 9);
        truncator.include(Family.META, START, key(2));
        assertThat(truncate(7)).containsExactly(9);
    }

    @Test
    void aRepeatedTruncationWritesNothing() {
        var _ = truncate(5);
        try (Batch batch = engine.batch()) {
            truncator.truncate(batch, Family.META, START, key(5));
            truncator.truncate(batch, Family.META, START, key(4));
            assertThat(batch.isEmpty()).isTrue();
        }
    }

    @Test
    void aRecreatedLogIsTruncatedFromItsStart() {
        put(8, 9);
        var _ = truncate(9);
        write(batch -> truncator.delete(batch, Family.META, START, key(100)));
        put(1, 2);
        assertThat(truncate(2)).containsExactly(2);
    }
}
