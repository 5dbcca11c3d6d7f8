package io.ostraka.backup.restore;

import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.archive.ArchiveVerifier;
import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.Manifest;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.archive.StoredFile;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.file.Directories;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.member.OfflineMember;
import io.ostraka.node.view.Snapshot;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.directory.DataFolder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Restores each replica set of a backup when it is first read. No server runs on the stores, so they accept no connections,
 * contact no other process and expire no documents. Not thread-safe.
 */
@NullMarked
public final class RestoredStores implements AutoCloseable {
    private record Store(DataFolder folder, OfflineMember member, Map<TransactionId, BsonTimestamp> commitTimes) {}

    private final StoreRestorer restorer;
    private final Path directory;
    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT.withVerification(0));
    private final Map<String, Store> stores = new HashMap<>();

    /** Closing deletes the directory. */
    public RestoredStores(Archive archive, RestorePoint point, Path directory, Reporter reporter) {
        restorer = new StoreRestorer(archive, point, reporter);
        this.directory = directory;
    }

    public boolean isSharded() {
        return restorer.point().manifest().isSharded();
    }

    /** Opens a shard, the config servers or {@link Manifest#UNSHARDED}. The caller closes the snapshot. */
    public Snapshot open(String shard) {
        OfflineMember member = store(shard).member();
        for (PreparedTransaction transaction : member.snapshots().prepared()) {
            // A coordinator keeps a commit until every participant has applied it, so a missing one means abort.
            transaction
                    .coordinator()
                    .ifPresent(coordinator -> member.decide(
                            transaction.id(),
                            Optional.ofNullable(
                                    store(coordinator.name()).commitTimes().get(transaction.id()))));
        }
        return member.snapshots().open();
    }

    private Store store(String shard) {
        return stores.computeIfAbsent(shard, _ -> {
            Manifest.Part part = restorer.point().manifest().parts().stream()
                    .filter(each -> each.shard().equals(shard))
                    .findFirst()
                    .orElseThrow(() -> new BackupException(
                            "Shard " + shard + " existed at that time but is not in the backup. Choose another time."));
            try {
                return restore(part);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private Store restore(Manifest.Part part) throws IOException {
        RestorePoint point = restorer.point();
        Manifest.checkFileName(part.replicaSet());
        // The copy checks the checkpoint's files.
        new ArchiveVerifier(restorer.archive(), restorer.reporter())
                .verify(point.manifest(), List.of(part), point.time(), _ -> false);
        restorer.reporter()
                .begin(
                        "Restoring " + part.replicaSet(),
                        part.log().bytes()
                                + part.checkpoint().files().stream()
                                        .mapToLong(StoredFile::size)
                                        .sum());
        Archive.createPrivateDirectory(directory);
        Directories.delete(directory.resolve(part.replicaSet()));
        restorer.copy(part, directory);
        DataFolder folder = StoreRestorer.lock(part, directory);
        OfflineMember member = null;
        try {
            member = new OfflineMember(folder, resources);
            restorer.replay(part, member);
            return new Store(folder, member, StoreRestorer.commitTimes(member));
        } catch (RuntimeException e) {
            try (var _ = folder;
                    var _ = member) {
                throw e;
            }
        }
    }

    @Override
    public void close() throws IOException {
        try (resources) {
            for (Store store : stores.values()) {
                try (var _ = store.folder()) {
                    store.member().close();
                }
            }
        } finally {
            Directories.delete(directory);
        }
    }
}
