package io.ostraka.node.command.support;

import static io.ostraka.core.error.ErrorCode.UNKNOWN_REPL_WRITE_CONCERN;
import static io.ostraka.core.error.ErrorCode.UNSATISFIABLE_WRITE_CONCERN;
import static io.ostraka.core.error.ErrorCode.WRITE_CONCERN_TIMEOUT;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.WriteConcernGate;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.view.Snapshots;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.replicaset.ReplicaSetConfig;
import io.ostraka.replicaset.ReplicationProgress;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.BsonValue;

/** Waits for write concerns beyond a majority, and for tag modes. The write remains if the wait fails. */
public final class WriteConcern implements WriteConcernGate.Replication {
    private final ReplicaSet set;
    private final Snapshots snapshots;
    private final ReplicationProgress progress;

    public WriteConcern(ReplicaSet set, Snapshots snapshots) {
        this.set = set;
        this.snapshots = snapshots;
        progress = new ReplicationProgress(set);
    }

    @Override
    public Supplier<Optional<BsonDocument>> prepare(Command<?> command, RawDocument concern, Operation operation) {
        // The concern of a forwarded sharding command describes the shards, for which the router waits.
        boolean forwarded = command.needs().internal() && !command.inTransactions();
        int quorumBefore = progress.commitQuorum();
        return forwarded || operation.database().equals("local")
                ? Optional::empty
                : () -> set.config()
                        .flatMap(config ->
                                await(config, Math.min(quorumBefore, progress.commitQuorum()), concern, operation));
    }

    private Optional<BsonDocument> await(
            ReplicaSetConfig config, int quorum, RawDocument concern, Operation operation) {
        BsonValue w = concern.get("w");
        long millis = concern.get("wtimeout") instanceof BsonNumber number ? number.longValue() : 0;
        checkSatisfiable(config, w);
        // A commit shows that a quorum stored the write. A client that names all members also expects to read it from
        // each.
        boolean met = (w.isNumber()
                        && w.asNumber().longValue()
                                <= Math.min(quorum, config.members().size() - 1))
                || progress.awaitApplied(
                        snapshots.time(), applied -> isMet(set.config().orElse(config), w, applied), millis, operation);
        return met ? Optional.empty() : Optional.of(late(concern));
    }

    /** Throws if a reconfiguration during the wait has made it endless. */
    private boolean isMet(ReplicaSetConfig current, BsonValue w, List<ReplicaSetConfig.Member> applied) {
        if (enough(current, w).test(applied)) {
            return true;
        }
        checkSatisfiable(current, w);
        if (set.state() == MemberState.REMOVED || set.hasEnded()) {
            throw ErrorCode.PRIMARY_STEPPED_DOWN.because(
                    "This member left its replica set while waiting for replication; the write was applied");
        }
        return false;
    }

    private static void checkSatisfiable(ReplicaSetConfig config, BsonValue w) {
        if (!enough(config, w).test(config.members())) {
            throw UNSATISFIABLE_WRITE_CONCERN.because("Not enough data-bearing nodes");
        }
    }

    private static Predicate<List<ReplicaSetConfig.Member>> enough(ReplicaSetConfig config, BsonValue w) {
        if (w.isNumber()) {
            long wanted = w.asNumber().longValue();
            return members -> members.size() >= wanted;
        }
        BsonDocument modes =
                config.settings().get("getLastErrorModes") instanceof BsonDocument given ? given : new BsonDocument();
        BsonValue tags = w.isDocument() ? w : modes.get(w.asString().getValue());
        if (!(tags instanceof BsonDocument counts)) {
            throw UNKNOWN_REPL_WRITE_CONCERN.because(
                    "No write concern mode named '%s' found in replica set configuration",
                    w.asString().getValue());
        }
        if (!counts.values().stream().allMatch(BsonNumber.class::isInstance)) {
            throw UNSATISFIABLE_WRITE_CONCERN.because(
                    "The tag counts of a write concern mode must be numbers: %s", counts);
        }
        return members -> counts.entrySet().stream()
                .allMatch(entry -> members.stream()
                                .map(member -> member.tags().get(entry.getKey()))
                                .filter(java.util.Objects::nonNull)
                                .distinct()
                                .count()
                        >= entry.getValue().asNumber().longValue());
    }

    private static BsonDocument late(RawDocument concern) {
        return WriteConcernGate.error(
                WRITE_CONCERN_TIMEOUT.because("waiting for replication timed out; the write was applied"),
                new BsonDocument("wtimeout", BsonBoolean.TRUE).append("writeConcern", concern.toBson()));
    }
}
