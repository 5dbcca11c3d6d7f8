package io.ostraka.backup.restore;

import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.archive.Manifest;
import io.ostraka.backup.archive.Parallel;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.file.Durable;
import io.ostraka.core.time.Ids;
import io.ostraka.node.member.OfflineMember;
import io.ostraka.node.transaction.CommitDecisions;
import io.ostraka.server.process.Version;
import io.ostraka.storage.directory.DataFolder;
import io.ostraka.storage.directory.Stamp;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Brings one replica set's store to a restore point. Thread-safe. */
@NullMarked
record StoreRestorer(Archive archive, RestorePoint point, Reporter reporter) {
    static DataFolder lock(Manifest.Part part, Path parent) throws IOException {
        Path directory = parent.resolve(part.replicaSet());
        Archive.createPrivateDirectory(directory);
        Ids ids = Ids.system();
        return DataFolder.open(directory, Version.PROGRAM, () -> Stamp.fresh(Version.PROGRAM, ids.uuid(), ids.uuid()));
    }

    /** Returns the commits that a shard coordinated and that a participant may not have applied. */
    static Map<TransactionId, BsonTimestamp> commitTimes(OfflineMember member) {
        return member.decisions().stream()
                .collect(Collectors.toMap(CommitDecisions.Decision::id, CommitDecisions.Decision::time));
    }

    void copy(Manifest.Part part, Path parent) throws IOException {
        try (DataFolder folder = lock(part, parent)) {
            Path store = Durable.createDirectories(folder.path().resolve("db"));
            Parallel.forEach(part.checkpoint().files(), file -> {
                Path copy = store.resolve(file.name());
                try (OutputStream out = Files.newOutputStream(copy)) {
                    archive.copy(file, out);
                }
                Durable.sync(copy);
                reporter.advance(file.size());
            });
            Durable.sync(store);
        }
    }

    void replay(Manifest.Part part, OfflineMember member) {
        long time = point.time().getValue();
        var _ = point.manifest().redo(part).scan(part.log().bytes(), record -> {
            record.upTo(time).ifPresent(member::replay);
            if (Long.compareUnsigned(record.time(), time) > 0) {
                return false;
            }
            reporter.advance(record.size());
            return true;
        });
    }
}
