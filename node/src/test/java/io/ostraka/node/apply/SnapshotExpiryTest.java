package io.ostraka.node.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.node.catalog.Catalog;
import io.ostraka.replication.LogPosition;
import io.ostraka.storage.Engine;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotExpiryTest {
    @Test
    void theLastRetainedSnapshotExpiresOnceItsReaderIsDone(@TempDir Path directory) {
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                Engine engine = Engine.open(directory, resources, Engine.Journal.SYNCED)) {
            Cuts snapshots = new Cuts();
            snapshots.keep(1, engine.read(), new AppliedState(LogPosition.start(new UUID(1, 1)), 1, Catalog.EMPTY));
            snapshots.expire(0);
            snapshots.expire(59_000_000_000L);
            Cuts.Cut reader = snapshots.get(1).orElseThrow();
            snapshots.expire(60_000_000_000L);
            assertThat(snapshots.get(1)).isEmpty();
            assertThat(engine.openViews()).isOne();
            snapshots.release(reader);
            assertThat(engine.openViews()).isZero();
        }
    }
}
