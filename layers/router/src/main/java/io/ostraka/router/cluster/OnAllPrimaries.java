package io.ostraka.router.cluster;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.cluster.FeatureCompatibilityRequest;
import io.ostraka.command.spec.AdminSpecs;
import io.ostraka.command.spec.ReplicationSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardAnswer;
import io.ostraka.router.gather.ShardRequest;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What is done on the primary of every shard, and of the config servers.
 *
 * <pre>
 * { fsync: 1, lock?: true }  →  { numFiles, all: { shard: reply, … } }
 * { fsyncUnlock: 1 }         →  { all: { shard: reply, … } }
 * { appendOplogNote: 1, data: { … } }  →  { all: { shard: reply, … } }
 * </pre>
 *
 * Where one cannot be locked none stays locked.
 */
final class OnAllPrimaries {
    private static final Logger LOG = LoggerFactory.getLogger(OnAllPrimaries.class);
    private static final BsonDocument UNLOCK = new BsonDocument("fsyncUnlock", new BsonInt32(1));

    private final ClusterServices services;

    OnAllPrimaries(ClusterServices services) {
        this.services = services;
    }

    List<Command<?>> all() {
        return List.of(
                AdminSpecs.SET_FEATURE_COMPATIBILITY_VERSION.handle(this::upgradeFormat),
                AdminSpecs.FSYNC.handle(this::fsync),
                AdminSpecs.FSYNC_UNLOCK.handle(
                        (_, operation) -> new BsonDocument("all", everywhere(UNLOCK, false, operation))),
                ReplicationSpecs.APPEND_OPLOG_NOTE.handle(this::note));
    }

    /** The config servers come last, so their format version implies that every shard supports it. */
    private BsonDocument upgradeFormat(Fields fields, Operation operation) {
        BsonString version =
                new BsonString(FeatureCompatibilityRequest.parse(fields).version());
        try {
            BsonDocument unused =
                    everywhere(new BsonDocument(FeatureCompatibilityRequest.INTERNAL_NAME, version), false, operation);
            return new BsonDocument();
        } catch (CommandException e) {
            throw e.code() == ErrorCode.COMMAND_NOT_FOUND
                    ? ErrorCode.INCOMPATIBLE_SERVER_VERSION.because(
                            "Cannot set the feature compatibility version: a shard or config server runs an older release. Upgrade it, then retry.")
                    : e;
        }
    }

    private BsonDocument note(Fields fields, Operation operation) {
        BsonDocument command = new BsonDocument("appendOplogNote", new BsonInt32(1))
                .append("data", fields.requiredDocument("data").toBson());
        return new BsonDocument("all", everywhere(command, false, operation));
    }

    private BsonDocument fsync(Fields fields, Operation operation) {
        boolean lock = fields.bool("lock", false);
        BsonDocument command = new BsonDocument("fsync", new BsonInt32(1)).append("lock", BsonBoolean.valueOf(lock));
        fields.wholeNumber("fsyncLockAcquisitionTimeoutMillis")
                .ifPresent(millis -> command.append("fsyncLockAcquisitionTimeoutMillis", new BsonInt64(millis)));
        BsonDocument replies = everywhere(command, lock, operation);
        return new BsonDocument("numFiles", new BsonInt32(replies.size())).append("all", replies);
    }

    /** @param locks whether those that have done it are unlocked again where another has not */
    private BsonDocument everywhere(BsonDocument command, boolean locks, Operation operation) {
        BsonDocument replies = new BsonDocument();
        List<ShardId> done = new ArrayList<>();
        CommandException failure = null;
        for (ShardAnswer answer : ask(withoutConfig(operation), command, operation)) {
            switch (answer) {
                case ShardAnswer.Done reply -> {
                    done.add(reply.shard());
                    replies.append(reply.shard().name(), reply.reply().toBson());
                }
                case ShardAnswer.Failed failed -> failure = failed.error();
            }
        }
        try {
            if (failure != null) {
                throw failure;
            }
            replies.append("config", services.config().order(command, operation));
            return replies;
        } catch (CommandException failed) {
            if (locks) {
                ask(done, UNLOCK, operation).forEach(OnAllPrimaries::noteFailure);
            }
            throw failed;
        }
    }

    /** The config servers come last, and once, also if they are a shard. */
    private List<ShardId> withoutConfig(Operation operation) {
        return services.shards().all(operation).stream()
                .filter(shard -> !shard.equals(ShardId.CONFIG))
                .toList();
    }

    private List<ShardAnswer> ask(List<ShardId> shards, BsonDocument command, Operation operation) {
        RawDocument body = RawDocument.of(command);
        return services.gather()
                .ask(
                        "admin",
                        shards.stream()
                                .map(shard -> ShardRequest.order(shard, body))
                                .toList(),
                        operation);
    }

    private static void noteFailure(ShardAnswer answer) {
        if (answer instanceof ShardAnswer.Failed(var shard, var error)) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_033,
                    "{shard} stays locked until fsyncUnlock: {reason}",
                    shard.name(),
                    error.getMessage());
        }
    }
}
