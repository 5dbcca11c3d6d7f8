package io.ostraka.backup.capture;

import io.ostraka.backup.archive.Manifest;
import io.ostraka.backup.archive.ObjectStore;
import io.ostraka.backup.archive.Parallel;
import io.ostraka.backup.archive.RedoFile;
import io.ostraka.backup.archive.RedoWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One backup that holds leases on the servers. Its logs start before its checkpoints. */
@NullMarked
final class RunningBackup {
    private final Deployment deployment;
    private final ObjectStore store;
    private final String directory;
    private final UUID lease;
    private final List<LogArchiver> logs = new ArrayList<>();
    private final Map<String, Manifest.Checkpoint> checkpoints = new ConcurrentHashMap<>();
    private @Nullable UUID identity;
    private Optional<String> tlsMode = Optional.empty();

    RunningBackup(Deployment deployment, ObjectStore store, String directory, UUID lease) {
        this.store = store;
        this.deployment = deployment;
        this.directory = directory;
        this.lease = lease;
    }

    static RunningBackup resume(Deployment deployment, Manifest manifest) {
        RunningBackup backup = new RunningBackup(deployment, manifest.store(), manifest.directory(), manifest.lease());
        backup.identity = manifest.identity();
        backup.tlsMode = manifest.tlsMode();
        for (Manifest.Part part : manifest.parts()) {
            backup.logs.add(new LogArchiver(
                    deployment, manifest.lease(), part.shard(), part.replicaSet(), manifest.redo(part), part.log()));
            backup.checkpoints.put(part.shard(), part.checkpoint());
        }
        deployment.hold(backup.shards(), backup.lease);
        return backup;
    }

    /** Starts the redo log on every replica set, and returns the deployment's identity. */
    UUID open() {
        tlsMode = deployment.tlsMode();
        for (String shard : deployment.shards()) {
            BsonDocument reply = deployment.run(shard, deployment.leaseCommand(lease));
            long start = reply.getNumber("from").longValue();
            String replicaSet = reply.getString("replicaSet").getValue();
            logs.add(new LogArchiver(
                    deployment,
                    lease,
                    shard,
                    replicaSet,
                    RedoFile.of(store, directory, logs.size()),
                    new Manifest.Log(start, start, RedoFile.START, Optional.empty())));
            Manifest.checkFileName(replicaSet);
            if (identity == null) {
                identity = reply.getBinary("identity").asUuid();
            }
        }
        deployment.hold(shards(), lease);
        return Objects.requireNonNull(identity);
    }

    /** May run concurrently with {@link #poll}. */
    void copyCheckpoints(CheckpointCopier copier) {
        Parallel.forEach(shards(), shard -> checkpoints.put(shard, copier.copy(shard)));
    }

    /** Archives the new part of every log. The shards are listed afterwards, so the list covers what was archived. */
    void poll() {
        deployment.whileRenewing(() -> Parallel.forEach(logs, RedoWriter.concurrentLogs(), LogArchiver::poll));
        if (!deployment.shards().equals(shards())) {
            throw new DiscontinuityException("A shard was added or removed");
        }
    }

    /** Returns whether the last poll left a part of some log for the next one. */
    boolean hasBacklog() {
        return logs.stream().anyMatch(LogArchiver::hasBacklog);
    }

    BsonTimestamp newestTime() {
        return Collections.max(logs.stream().map(LogArchiver::time).toList());
    }

    /** Returns the newest data format that the last poll found. */
    int dataFormat() {
        return Collections.max(logs.stream().map(LogArchiver::dataFormat).toList());
    }

    /** Describes what has been archived. The checkpoints must have been copied. */
    Manifest manifest() {
        return new Manifest(
                store,
                directory,
                lease,
                Objects.requireNonNull(identity),
                logs.stream()
                        .map(log -> log.part(Objects.requireNonNull(checkpoints.get(log.shard()))))
                        .toList(),
                tlsMode);
    }

    void release() {
        Parallel.forEach(shards(), shard -> deployment.release(shard, lease));
    }

    private List<String> shards() {
        return logs.stream().map(LogArchiver::shard).toList();
    }
}
