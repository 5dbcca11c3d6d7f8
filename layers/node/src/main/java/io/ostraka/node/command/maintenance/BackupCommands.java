package io.ostraka.node.command.maintenance;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.BackupSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.apply.RedoLog;
import io.ostraka.node.backup.BackupCheckpoints;
import io.ostraka.node.backup.BackupProgress;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.change.Change;
import io.ostraka.node.member.MemberErasure;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.replicaset.ReplicaSet;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.zip.CRC32C;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** A member's implementation of {@link BackupSpecs}. CursorNotFound means that the lease has ended. */
@NullMarked
public final class BackupCommands {
    private static final long MAX_LEASE_SECONDS = TimeUnit.DAYS.toSeconds(1);

    private record CheckpointRequest(UUID lease, boolean release) {}

    private record FileRequest(UUID lease, UUID file, long offset, boolean verify) {}

    private record LogRequest(UUID lease, long offset, long end) {}

    private record ProgressRequest(
            Optional<BsonTimestamp> restorable, Optional<BsonTimestamp> oldest, boolean continuous) {}

    private final WriteUnits units;
    private final Snapshots snapshots;
    private final PlacementGuard guard;
    private final ReplicaSet set;
    private final BackupCheckpoints checkpoints;
    private final BackupProgress progress;
    private final MemberErasure erasure;

    public BackupCommands(
            WriteUnits units,
            Snapshots snapshots,
            PlacementGuard guard,
            ReplicaSet set,
            BackupCheckpoints checkpoints,
            BackupProgress progress,
            MemberErasure erasure) {
        this.units = units;
        this.snapshots = snapshots;
        this.guard = guard;
        this.set = set;
        this.checkpoints = checkpoints;
        this.progress = progress;
        this.erasure = erasure;
    }

    public List<Command<?>> all() {
        return List.of(
                BackupSpecs.TOPOLOGY
                        .withParser(_ -> 1)
                        .handle((_, _) -> new BsonDocument(
                                "clusterMember", BsonBoolean.valueOf(!guard.equals(PlacementGuard.OPEN)))),
                BackupSpecs.LEASE
                        .withParser(fields -> new Change.RedoLease(
                                uuid(fields.own()),
                                fields.countLong("from").orElse(-1),
                                count(fields, "seconds"),
                                count(fields, "maxBytes")))
                        .handle(this::lease),
                BackupSpecs.PROGRESS
                        .withParser(fields -> new ProgressRequest(
                                restorable(fields.own()), fields.timestamp("oldest"), fields.bool("continuous", false)))
                        .handle((request, operation) -> {
                            request.restorable()
                                    .ifPresentOrElse(
                                            time -> progress.report(
                                                    time, request.oldest(), request.continuous(), operation),
                                            () -> progress.reset(operation));
                            return new BsonDocument();
                        }),
                BackupSpecs.CHECKPOINT
                        .withParser(fields -> new CheckpointRequest(uuid(fields.own()), fields.bool("release", false)))
                        .handle((request, _) -> checkpoint(request)),
                BackupSpecs.READ_FILE
                        .withParser(fields -> new FileRequest(
                                uuid(fields.own()),
                                uuid(fields.requiredValue("file")),
                                count(fields, "offset"),
                                fields.bool("verify", false)))
                        .handleRaw((request, _) -> request.verify()
                                ? new RawBuilder()
                                        .put("crc", checkpoints.verify(request.lease(), request.file()))
                                        .build()
                                : data(allocator -> checkpoints.read(
                                        request.lease(), request.file(), request.offset(), allocator))),
                BackupSpecs.READ_LOG
                        .withParser(fields ->
                                new LogRequest(uuid(fields.own()), count(fields, "offset"), count(fields, "end")))
                        .handleRaw((request, _) -> readLog(request)));
    }

    private static UUID uuid(BsonValue value) {
        if (value instanceof BsonBinary binary && binary.getType() == 4 && binary.getData().length == 16) {
            return binary.asUuid();
        }
        throw ErrorCode.TYPE_MISMATCH.because("The ID of a backup or checkpoint file must be a UUID");
    }

    private static Optional<BsonTimestamp> restorable(BsonValue value) {
        if (value instanceof BsonTimestamp time) {
            return Optional.of(time);
        }
        if (value.equals(new BsonString("reset"))) {
            return Optional.empty();
        }
        throw ErrorCode.TYPE_MISMATCH.because("backupProgress takes a timestamp or 'reset'");
    }

    private static long count(Fields fields, String name) {
        return fields.countLong(name)
                .orElseThrow(() -> ErrorCode.BAD_VALUE.because("The field '%s' is required", name));
    }

    private BsonDocument lease(Change.RedoLease request, Operation operation) {
        if (request.seconds() > MAX_LEASE_SECONDS) {
            throw ErrorCode.BAD_VALUE.because("A backup lease lasts at most %d seconds", MAX_LEASE_SECONDS);
        }
        try (WriteUnit unit = units.begin()) {
            unit.changes().lease(request);
            unit.commit(operation);
        }
        if (request.seconds() == 0) {
            checkpoints.release(request.id());
            return new BsonDocument();
        }
        checkpoints.keepAlive(request.id());
        try (Snapshot snapshot = snapshots.open()) {
            RedoLog log = RedoLog.load(snapshot.store());
            if (request.from() < 0 && log.retainedFrom(request.id()).isEmpty()) {
                throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "Replica set %s already has %d backup leases. Retry when one has ended.",
                        set.name(), RedoLog.MAX_LEASES);
            }
            return new BsonDocument("replicaSet", new BsonString(set.name()))
                    .append(
                            "identity",
                            new BsonBinary(
                                    snapshot.catalog().get(Catalog.SET_CONFIG).uuid()))
                    .append("from", new BsonInt64(requireLease(snapshot, request.id())))
                    .append("end", new BsonInt64(log.end()))
                    .append("dataFormat", new BsonInt32(set.format().current()));
        }
    }

    private long requireLease(Snapshot snapshot, UUID lease) {
        return RedoLog.load(snapshot.store())
                .retainedFrom(lease)
                .orElseThrow(() -> ErrorCode.CURSOR_NOT_FOUND.because(
                        "Replica set %s no longer keeps the redo log for this backup: its lease was released, expired or exceeded its size limit",
                        set.name()));
    }

    private BsonDocument checkpoint(CheckpointRequest request) {
        if (request.release()) {
            checkpoints.release(request.lease());
            return new BsonDocument();
        }
        try (Snapshot snapshot = snapshots.open()) {
            var _ = requireLease(snapshot, request.lease());
        }
        // Read first, because a pass that ends later does not reach the checkpoint's files.
        BsonValue erasedBefore = erasure.report().get("erasedBefore");
        BsonArray files = new BsonArray();
        for (BackupCheckpoints.Entry file : checkpoints.create(request.lease())) {
            files.add(new BsonDocument(
                            "name", new BsonString(String.valueOf(file.path().getFileName())))
                    .append("id", new BsonBinary(file.id()))
                    .append("path", new BsonString(file.path().toAbsolutePath().toString()))
                    .append("size", new BsonInt64(file.size())));
        }
        // The checkpoint contains nothing later than a snapshot that is taken after it.
        try (Snapshot snapshot = snapshots.open()) {
            BsonDocument reply = new BsonDocument("time", new BsonTimestamp(snapshot.time())).append("files", files);
            return erasedBefore == null ? reply : reply.append("erasedBefore", erasedBefore);
        }
    }

    private RawDocument readLog(LogRequest request) {
        try (Snapshot snapshot = snapshots.open()) {
            var _ = requireLease(snapshot, request.lease());
            byte[] data = RedoLog.read(snapshot.store(), request.offset(), request.end());
            if (data.length == 0) {
                throw ErrorCode.CURSOR_NOT_FOUND.because(
                        "The redo log of replica set %s has nothing at offset %d", set.name(), request.offset());
            }
            return data(allocator -> allocator.apply(data.length).put(0, data));
        }
    }

    /** Lets a reader fill the reply in place, and adds the checksum. */
    private static RawDocument data(Function<IntFunction<ByteBuffer>, ByteBuffer> reader) {
        RawBuilder reply = new RawBuilder();
        CRC32C crc = new CRC32C();
        crc.update(reader.apply(size -> {
            reply.expect(size + 32);
            return reply.reserveBinary("data", size);
        }));
        return reply.put("crc", crc.getValue()).buildShortLived();
    }
}
