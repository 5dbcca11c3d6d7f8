package io.ostraka.replicaset;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Requests the status of the other members. Every result is from a request that started after the call, so that safety
 * decisions can rely on it; only {@link #appliedTime} and {@link #keepsUp} use other requests. Thread-safe.
 */
@NullMarked
public final class MemberMonitor {
    /** A primary requests each voter's status about once a second. */
    private static final long RECENT_NANOS = 1_500_000_000;

    /** When a member's status was requested, the time that this member had applied then, and what the reply showed. */
    private record Progress(Optional<UUID> memberId, long nanos, long ownTime, boolean keepsUp) {}

    private final ReplicaSet set;

    /** By the member's {@code _id}, of which a configuration has at most 256. */
    private final Map<Integer, Progress> progress = new ConcurrentHashMap<>();

    private final MemberCalls calls;
    private final Map<ReplicaSetConfig.Member, CompletableFuture<Long>> timeRequests = new HashMap<>();

    MemberMonitor(ReplicaSet set, MemberCalls calls) {
        this.set = set;
        this.calls = calls;
    }

    /**
     * Returns the status at a member's address, or throws the reason that it is unreachable. The request also tells an emptied
     * process there that this replica set counts on it.
     */
    public BsonDocument requestStatus(ReplicaSetConfig.Member member, Operation operation) {
        long nanos = set.parts().clock().nanos();
        long ownTime = set.parts().data().time();
        Progress earlier = progress.get(member.id());
        Optional<UUID> id = set.idOf(member);
        BsonDocument status;
        try {
            status = calls.status(set.addressOf(member), id, ReplicaSet.bounded(operation));
        } catch (CommandException unreachable) {
            progress.remove(member.id());
            throw unreachable;
        }
        MemberProbe found = new MemberProbe(member.host(), status);
        long due = earlier != null && nanos - earlier.nanos() < RECENT_NANOS ? earlier.ownTime() : ownTime;
        boolean keepsUp = mismatch(member, status).isEmpty()
                && found.isInGroupOf(set)
                && Long.compareUnsigned(found.appliedTime(), due) >= 0;
        progress.put(member.id(), new Progress(id, nanos, ownTime, keepsUp));
        return status;
    }

    /** Whether a recent status showed that a member had applied what this one had at the request before it. */
    boolean keepsUp(ReplicaSetConfig.Member member) {
        Progress last = progress.get(member.id());
        return last != null
                && last.keepsUp()
                && last.memberId().equals(set.idOf(member))
                && set.parts().clock().nanos() - last.nanos() < RECENT_NANOS;
    }

    /** Makes a primary send its commit index at once, as it does for every status request. Concurrent callers share one request. */
    void hurry(ReplicaSetConfig.Member primary) {
        var _ = appliedTime(primary);
    }

    /** Returns the status at a member's address, or empty if it is unreachable. */
    Optional<BsonDocument> status(ReplicaSetConfig.Member member, Operation operation) {
        try {
            return Optional.of(requestStatus(member, operation));
        } catch (CommandException unreachable) {
            operation.checkAlive();
            return Optional.empty();
        }
    }

    /** Returns a member's status, unless it is unreachable, is in another group, or another process has its address. */
    Optional<MemberProbe> probe(ReplicaSetConfig.Member member, Operation operation) {
        return status(member, operation)
                .filter(status -> mismatch(member, status).isEmpty())
                .map(status -> new MemberProbe(set.addressOf(member), status))
                .filter(found -> found.isInGroupOf(set));
    }

    /** Returns the status of whichever process with this replica set's name replies at an address. */
    Optional<MemberProbe> probeHost(String host, Operation operation) {
        return MemberProbe.of(calls, set.name(), host, operation, _ -> {});
    }

    /** Starts a {@link #probe}, so that a silent member delays no other. */
    CompletableFuture<Optional<MemberProbe>> probeAsync(ReplicaSetConfig.Member member) {
        Deadline never = Deadline.never(set.parts().clock());
        return Async.supply("member-status", () -> probe(member, Operation.ofProcess("memberStatus", "admin", never)))
                .exceptionally(_ -> Optional.empty());
    }

    /** Requests a member's applied cluster time, which is 0 if it is unknown. Concurrent callers share one request. */
    synchronized CompletableFuture<Long> appliedTime(ReplicaSetConfig.Member member) {
        timeRequests.values().removeIf(CompletableFuture::isDone);
        return timeRequests.computeIfAbsent(
                member,
                _ -> probeAsync(member)
                        .thenApply(found -> found.map(MemberProbe::appliedTime).orElse(0L)));
    }

    /** Returns why the process that reported a status is not the configured member, with a remedy. Empty if it is. */
    public String mismatch(ReplicaSetConfig.Member member, BsonDocument status) {
        UUID found = UUID.fromString(status.getString("id").getValue());
        if (set.idOf(member).map(found::equals).orElse(true)) {
            return "";
        }
        return set.known().flatMap(known -> known.member(found)).isPresent()
                ? "This address leads to another member. If that member has moved, change the hosts with rs.reconfig(). "
                        + DuplicateMember.REMEDY
                : "The member's data directory was emptied or replaced. If it was replaced, keep it, because it may hold the only copy of some writes, and start the member on a new one. The primary then resyncs it.";
    }
}
