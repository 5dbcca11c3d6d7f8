package io.ostraka.node.command.replication;

import static io.ostraka.core.error.ErrorCode.INVALID_REPLICA_SET_CONFIG;

import io.ostraka.core.bson.Counts;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.view.Snapshots;
import io.ostraka.replicaset.MemberDisks;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.replicaset.ReplicaSetConfig;
import io.ostraka.replication.raft.RaftTimes;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/** Implements {@code replSetGetStatus} by querying the other members. */
public final class ReplicaSetStatus {
    private final Snapshots snapshots;
    private final Clock clock;
    private final ReplicaSet set;

    public ReplicaSetStatus(Snapshots snapshots, ReplicaSet set, Clock clock) {
        this.snapshots = snapshots;
        this.set = set;
        this.clock = clock;
    }

    /** @throws io.ostraka.core.error.CommandException 94 NotYetInitialized */
    BsonDocument of(Operation operation) {
        set.standalone().checkInitiated();
        ReplicaSetConfig config = set.config().orElseThrow(ReplicaSet::notInitialized);
        if (set.state() == MemberState.REMOVED) {
            throw INVALID_REPLICA_SET_CONFIG
                    .because("Our replica set config is invalid or we are not a member of it")
                    .with(new BsonDocument(
                            "info",
                            new BsonString("This member was removed from " + set.name()
                                    + ". Run rs.status() or rs.add() on the primary.")));
        }
        Optional<ReplicaSetConfig.Member> self = set.self();
        List<CompletableFuture<BsonDocument>> rows = config.members().stream()
                .map(each -> self.equals(Optional.of(each))
                        ? CompletableFuture.completedFuture(self(each, config))
                        : Async.supply("member-status", () -> other(each, config, operation)))
                .toList();
        BsonArray members = new BsonArray();
        for (CompletableFuture<BsonDocument> row : rows) {
            members.add(operation.await(row));
        }
        int voters = (int)
                config.members().stream().filter(ReplicaSetConfig.Member::votes).count();
        BsonDocument opTime = MemberRole.opTime(snapshots, set);
        BsonDateTime last = date(snapshots.time());
        return new BsonDocument("set", new BsonString(set.name()))
                .append("date", new BsonDateTime(clock.wallMillis()))
                .append("myState", new BsonInt32(set.state().number()))
                .append("term", new BsonInt64(set.term()))
                .append("syncSourceHost", new BsonString(syncSource()))
                .append("syncSourceId", new BsonInt32(idOf(syncSource(), config)))
                .append("heartbeatIntervalMillis", new BsonInt64(RaftTimes.DEFAULT.heartbeat()))
                .append(
                        "electionTimeoutMillis",
                        new BsonInt64(set.raft()
                                .map(raft -> raft.elections().timeoutMillis())
                                .orElse(Math.max(RaftTimes.DEFAULT.electionMin(), config.electionTimeoutMillis()))))
                .append("majorityVoteCount", new BsonInt32(config.majority()))
                .append("writeMajorityCount", new BsonInt32(config.majority()))
                .append("votingMembersCount", new BsonInt32(voters))
                .append("writableVotingMembersCount", new BsonInt32(voters))
                .append(
                        "optimes",
                        new BsonDocument("lastCommittedOpTime", opTime)
                                .append("lastCommittedWallTime", last)
                                .append("readConcernMajorityOpTime", opTime)
                                .append("appliedOpTime", opTime)
                                .append("durableOpTime", opTime)
                                .append("writtenOpTime", opTime)
                                .append("lastAppliedWallTime", last)
                                .append("lastDurableWallTime", last)
                                .append("lastWrittenWallTime", last))
                .append("members", members);
    }

    private String syncSource() {
        return set.state() == MemberState.PRIMARY ? "" : set.primary().orElse("");
    }

    private static int idOf(String host, ReplicaSetConfig config) {
        return config.member(host).map(ReplicaSetConfig.Member::id).orElse(-1);
    }

    private static BsonString infoMessage(boolean paused, boolean stalled) {
        if (stalled) {
            return new BsonString("The disk of this member has stalled");
        }
        return new BsonString(paused ? "Replication is paused until this member has more free disk space" : "");
    }

    private BsonDocument self(ReplicaSetConfig.Member self, ReplicaSetConfig config) {
        MemberState state = set.state();
        BsonDocument row = row(self, state, 1)
                .append("uptime", Counts.of(set.uptimeSeconds()))
                .append("optime", MemberRole.opTime(snapshots, set))
                .append("optimeDate", date(snapshots.time()))
                .append("optimeWritten", MemberRole.opTime(snapshots, set))
                .append("optimeWrittenDate", date(snapshots.time()))
                .append("lastAppliedWallTime", date(snapshots.time()))
                .append("lastDurableWallTime", date(snapshots.time()))
                .append("lastWrittenWallTime", date(snapshots.time()))
                .append("syncSourceHost", new BsonString(syncSource()))
                .append("syncSourceId", new BsonInt32(idOf(syncSource(), config)))
                .append("infoMessage", infoMessage(MemberDisks.isPaused(set), MemberDisks.isStalled(set)));
        if (state == MemberState.PRIMARY) {
            BsonTimestamp elected = set.elected().orElseGet(() -> new BsonTimestamp(snapshots.time()));
            row.append("electionTime", elected).append("electionDate", date(elected.getValue()));
        }
        if (set.maintained() > 0) {
            row.append("maintenanceMode", new BsonInt32(set.maintained()));
        }
        return row.append("configVersion", new BsonInt32(config.version()))
                .append("configTerm", Counts.of(config.term()))
                .append("self", BsonBoolean.TRUE)
                .append("lastHeartbeatMessage", new BsonString(""));
    }

    private BsonDocument other(ReplicaSetConfig.Member other, ReplicaSetConfig config, Operation operation) {
        long asked = clock.nanos();
        Optional<BsonDocument> about = Optional.empty();
        String problem;
        try {
            about = Optional.of(set.monitor().requestStatus(other, operation));
            problem = set.monitor().mismatch(other, about.get());
        } catch (CommandException unreachable) {
            operation.checkAlive();
            problem = unreachable.code() == ErrorCode.MAX_TIME_MS_EXPIRED
                    ? "The member did not reply in time"
                    : String.valueOf(unreachable.getMessage());
        }
        BsonDateTime now = new BsonDateTime(clock.wallMillis());
        if (about.isEmpty()
                || (!problem.isEmpty() && !about.get().getBoolean("free").getValue())) {
            return row(other, MemberState.DOWN, 0)
                    .append("uptime", Counts.of(0))
                    .append("optime", new BsonDocument("ts", new BsonTimestamp(0)).append("t", new BsonInt64(-1)))
                    .append("optimeDate", new BsonDateTime(0))
                    .append("lastHeartbeat", now)
                    .append("lastHeartbeatMessage", new BsonString(problem));
        }
        BsonDocument told = about.get();
        MemberState state = MemberState.of(told.getInt32("state").getValue());
        String source = state == MemberState.PRIMARY ? "" : set.primary().orElse("");
        BsonDocument opTime = new BsonDocument("ts", told.get("ts")).append("t", told.get("t"));
        BsonDocument row = row(other, state, 1)
                .append(
                        "uptime",
                        Counts.of(told.getNumber("uptime", new BsonInt32(0)).longValue()))
                .append("optime", opTime)
                .append("optimeDurable", opTime)
                .append("optimeWritten", opTime)
                .append("optimeDate", told.get("date"))
                .append("optimeDurableDate", told.get("date"))
                .append("optimeWrittenDate", told.get("date"))
                .append("lastAppliedWallTime", told.get("date"))
                .append("lastDurableWallTime", told.get("date"))
                .append("lastWrittenWallTime", told.get("date"))
                .append("lastHeartbeat", now)
                .append("lastHeartbeatRecv", now)
                .append("pingMs", new BsonInt64((clock.nanos() - asked) / 1_000_000))
                .append("lastHeartbeatMessage", new BsonString(problem))
                .append("syncSourceHost", new BsonString(source))
                .append("syncSourceId", new BsonInt32(idOf(source, config)))
                .append("infoMessage", infoMessage(MemberDisks.isPaused(told), MemberDisks.isStalled(told)));
        set.syncProgress(other.host(), told).ifPresent(progress -> row.append("initialSyncStatus", progress));
        if (told.get("elected") instanceof BsonTimestamp elected) {
            row.append("electionTime", elected).append("electionDate", date(elected.getValue()));
        }
        // The configuration is replicated, so a caught-up member has the same one.
        return row.append("configVersion", new BsonInt32(config.version()))
                .append("configTerm", Counts.of(config.term()));
    }

    private static BsonDocument row(ReplicaSetConfig.Member each, MemberState state, int health) {
        return new BsonDocument("_id", new BsonInt32(each.id()))
                .append("name", new BsonString(each.host()))
                .append("health", new BsonDouble(health))
                .append("state", new BsonInt32(state.number()))
                .append("stateStr", new BsonString(state.text()));
    }

    private static BsonDateTime date(long time) {
        return new BsonDateTime(Integer.toUnsignedLong(new BsonTimestamp(time).getTime()) * 1000);
    }
}
