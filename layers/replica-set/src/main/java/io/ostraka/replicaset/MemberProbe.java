package io.ostraka.replicaset;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Timeouts;
import io.ostraka.replication.LogPosition;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** What the process at an address reported in {@link ReplicaSet#about}. */
@NullMarked
record MemberProbe(String host, BsonDocument status) {
    /** The term and index of the last entry in the member's Raft log. */
    static final String LOG_END = "logEnd";

    /** The IDs in the member's configuration. */
    static final String MEMBERS = "members";

    private static final String INTERIM_LEADER = "interimLeader";
    private static final String REACHED = "reached";
    private static final String PREPARED = "prepared";
    private static final String OUTDATED = "outdated";
    private static final String DISPUTED = "disputed";
    private static final String DAMAGED = "damaged";
    private static final String CHANGING_MEMBERS = "changingMembers";

    /** Returns empty unless a process with this replica set's name replies. */
    static Optional<MemberProbe> of(
            MemberCalls calls, String setName, String host, Operation operation, Consumer<CommandException> onFailure) {
        return of(calls, setName, host, Timeouts.MEMBER_STATUS.millis(), operation, onFailure);
    }

    static Optional<MemberProbe> of(
            MemberCalls calls,
            String setName,
            String host,
            long timeoutMillis,
            Operation operation,
            Consumer<CommandException> onFailure) {
        try {
            return Optional.of(new MemberProbe(
                            host, calls.status(host, Optional.empty(), ReplicaSet.bounded(operation, timeoutMillis))))
                    .filter(probe -> probe.text("set").equals(setName));
        } catch (CommandException unreachable) {
            operation.checkAlive();
            onFailure.accept(unreachable);
            return Optional.empty();
        }
    }

    /** Returns the status that this member reports. */
    static BsonDocument describe(ReplicaSet set) {
        ReplicaSet.Parts parts = set.parts();
        BsonTimestamp time = new BsonTimestamp(parts.data().time());
        MemberState state = set.state();
        BsonDocument about = new BsonDocument("set", new BsonString(parts.name()))
                .append("id", new BsonString(parts.self().toString()))
                .append("state", new BsonInt32(state.number()))
                .append("free", BsonBoolean.valueOf(set.isFree()))
                .append(
                        "incarnation",
                        new BsonString(set.raft()
                                .map(raft -> raft.incarnation().toString())
                                .orElse("")))
                .append(
                        "frozen",
                        BsonBoolean.valueOf(set.raft()
                                .map(raft -> !raft.elections().canWin())
                                .orElse(false)))
                .append(
                        "settled",
                        BsonBoolean.valueOf(set.raft()
                                .map(raft -> raft.membership().isSettled())
                                .orElse(false)))
                .append(
                        INTERIM_LEADER,
                        BsonBoolean.valueOf(set.raft()
                                .filter(raft -> raft.elections().isInterimLeader()
                                        && raft.membership().reachesMajority())
                                .isPresent()))
                .append(
                        CHANGING_MEMBERS,
                        BsonBoolean.valueOf(set.changes().membership.isChanging()))
                .append(FormatVersion.SUPPORTED_FIELD, new BsonInt32(DataFormat.LATEST))
                .append(DAMAGED, BsonBoolean.valueOf(parts.engine().damage().isPresent()))
                .append("locked", BsonBoolean.valueOf(parts.engine().files().isFrozen()))
                .append(SetIdentity.PROCESS_FIELD, set.identity().process())
                .append(SupersededGroups.FIELD, set.superseded().all())
                .append("uptime", new BsonInt64(set.uptimeSeconds()))
                .append("ts", time)
                .append("t", new BsonInt64(parts.data().term()))
                .append("date", new BsonDateTime(Integer.toUnsignedLong(time.getTime()) * 1000));
        if (set.prepared.includesSelf()) {
            about.append(PREPARED, BsonBoolean.TRUE);
        }
        if (set.history().isOutdated()) {
            about.append(OUTDATED, BsonBoolean.TRUE)
                    .append(DISPUTED, BsonBoolean.valueOf(set.history().isDisputed()));
        }
        MemberDisks.describe(set, about);
        set.raft()
                .ifPresent(raft -> about.append(
                        REACHED,
                        new BsonArray(raft.membership().silence().entrySet().stream()
                                .filter(follower -> follower.getValue() < ReplicaSet.ASKS_MILLIS)
                                .map(follower ->
                                        new BsonString(follower.getKey().toString()))
                                .toList())));
        set.elected().ifPresent(at -> about.append("elected", at));
        set.identity().pendingRestore().ifPresent(restore -> about.append(PendingRestore.STATUS_FIELD, restore.time()));
        set.raft()
                .filter(raft -> !raft.hasEnded())
                .map(raft -> raft.log().end())
                .ifPresent(end -> about.append(
                        LOG_END, new BsonArray(List.of(new BsonInt64(end.term()), new BsonInt64(end.index())))));
        set.known()
                .ifPresent(known -> about.append(
                        MEMBERS,
                        new BsonArray(known.ids().values().stream()
                                .map(id -> new BsonString(id.toString()))
                                .toList())));
        return about;
    }

    private String text(String field) {
        return status.getString(field, new BsonString("")).getValue();
    }

    UUID id() {
        return UUID.fromString(text("id"));
    }

    String process() {
        return text(SetIdentity.PROCESS_FIELD);
    }

    MemberState state() {
        return MemberState.of(status.getInt32("state").getValue());
    }

    long appliedTime() {
        return status.getTimestamp("ts").getValue();
    }

    /** Whether the member is locked by {@code fsyncLock}. */
    boolean isLocked() {
        return BsonBoolean.TRUE.equals(status.get("locked"));
    }

    /** Whether the member cannot win an election at present. */
    boolean isFrozen() {
        return status.getBoolean("frozen").getValue();
    }

    /** Whether the member is above its disk reserve, so that it would accept writes as primary. */
    boolean hasDiskSpace() {
        return !BsonBoolean.TRUE.equals(status.get(MemberDisks.FULL_FIELD));
    }

    /** Whether the member is above its disk reserve and has read no damaged file. */
    boolean hasHealthyStorage() {
        return hasDiskSpace() && !BsonBoolean.TRUE.equals(status.get(DAMAGED));
    }

    /** Whether the member leads a majority without being primary, and so runs {@link InterimResync}. */
    boolean isInterimLeader() {
        return BsonBoolean.TRUE.equals(status.get(INTERIM_LEADER));
    }

    /** Whether the member is an interim leader that is not resyncing any member. */
    boolean isIdleInterimLeader() {
        return isInterimLeader() && BsonBoolean.FALSE.equals(status.get(CHANGING_MEMBERS));
    }

    /** See {@link MemberHistory#isOutdated}. */
    boolean isOutdated() {
        return status.containsKey(OUTDATED);
    }

    /** See {@link MemberHistory#isDisputed}. */
    boolean isDisputed() {
        return BsonBoolean.TRUE.equals(status.get(DISPUTED));
    }

    boolean isFree() {
        return status.getBoolean("free").getValue();
    }

    /** Whether the member is one of the {@link PreparedMembers}. */
    boolean isPrepared() {
        return status.containsKey(PREPARED);
    }

    long term() {
        return status.getInt64("t").getValue();
    }

    boolean isInGroupOf(ReplicaSet set) {
        return set.raft()
                .filter(raft -> raft.incarnation().toString().equals(text("incarnation")))
                .isPresent();
    }

    /** Whether a follower has recently replied to this leader. */
    boolean reaches(UUID follower) {
        return !status.isArray(REACHED) || status.getArray(REACHED).contains(new BsonString(follower.toString()));
    }

    boolean hasMember(UUID member) {
        return status.getArray(MEMBERS, new BsonArray()).contains(new BsonString(member.toString()));
    }

    /** Orders members as an election would. */
    int compareLog(MemberProbe other) {
        return Arrays.compare(logEnd(), other.logEnd());
    }

    /** Returns false for a member that has no Raft log or no configuration. */
    boolean isAheadOf(LogPosition position) {
        return status.isArray(LOG_END)
                && status.isArray(MEMBERS)
                && Arrays.compare(logEnd(), new long[] {position.term(), position.index()}) > 0;
    }

    private long[] logEnd() {
        if (!status.isArray(LOG_END)) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot force the configuration: %s has no running Raft log. Restart it, then retry.", host);
        }
        return status.getArray(LOG_END).stream()
                .mapToLong(value -> value.asInt64().getValue())
                .toArray();
    }
}
