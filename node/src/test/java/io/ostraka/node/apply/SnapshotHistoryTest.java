package io.ostraka.node.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.node.catalog.Catalog;
import io.ostraka.replication.LogPosition;
import io.ostraka.storage.Engine;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotHistoryTest {
    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private Engine engine;

    @BeforeEach
    void open(@TempDir Path directory) {
        engine = Engine.open(directory, resources, Engine.Journal.SYNCED);
    }

    @AfterEach
    void close() {
        engine.close();
        resources.close();
    }

    @Test
    void anOutdatedSnapshotExpiresAfterAMinuteAndClosesWithItsLastReader() {
        SnapshotHistory history = history(1 << 20, 2);
        history.expire(0, 0);
        history.expire(59_000_000_000L, 0);
        SnapshotHistory.Snapshot reader = history.acquire(19).orElseThrow();
        assertThat(reader.state().time()).isEqualTo(10);
        history.expire(60_000_000_000L, 0);
        assertThat(history.acquire(19)).isEmpty();
        assertThat(engine.openViews()).isEqualTo(2);
        reader.release();
        assertThat(engine.openViews()).isOne();
        assertThat(history.acquire(1_000)).isPresent();
    }

    @Test
    void theMemoryLimitEvictsTheOldest() {
        SnapshotHistory history = history(10_000, 100);
        assertThat(engine.openViews()).isEqualTo(history.size()).isBetween(2, 20);
        assertThat(history.acquire(500)).isEmpty();
        assertThat(history.acquire(995).orElseThrow().state().time()).isEqualTo(990);
    }

    @Test
    void heavyWritesEvictAllButPinnedTimes() {
        SnapshotHistory history = history(1 << 20, 5);
        history.pin(25, 0);
        history.expire(0, 0);
        history.expire(1, 100 << 20);
        assertThat(history.acquire(35)).isEmpty();
        history.acquire(25).orElseThrow().release();
        history.expire(60_000_000_000L, 100 << 20);
        assertThat(history.acquire(25)).isEmpty();
        assertThat(engine.openViews()).isOne();
    }

    private SnapshotHistory history(long maxBytes, int count) {
        SnapshotHistory history = new SnapshotHistory(maxBytes);
        for (long i = 1; i <= count; i++) {
            history.add(
                    engine.read(),
                    new AppliedState(LogPosition.start(new UUID(1, 1)), 10 * i, Catalog.EMPTY, List.of()),
                    10 * i);
        }
        return history;
    }
}
