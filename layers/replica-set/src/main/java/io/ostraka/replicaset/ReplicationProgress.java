package io.ostraka.replicaset;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.replication.raft.RaftGroup;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Finds the members that have a write. It polls them in parallel, so that a silent one delays nothing. Thread-safe. */
@NullMarked
public final class ReplicationProgress {
    private static final long FIRST_PAUSE_NANOS = 1_000_000;

    private final ReplicaSet set;

    public ReplicationProgress(ReplicaSet set) {
        this.set = set;
    }

    /** Returns how many members a commit needs. A configured member does not count during its initial sync. */
    public int commitQuorum() {
        return set.raft().map(raft -> raft.membership().majority()).orElse(1);
    }

    /** Returns whether enough members applied a cluster time before the timeout, where 0 means none. */
    public boolean awaitApplied(
            long time, Predicate<List<ReplicaSetConfig.Member>> enough, long timeoutMillis, Operation operation) {
        Clock clock = set.parts().clock();
        Deadline deadline = timeoutMillis > 0 ? Deadline.in(clock, timeoutMillis) : Deadline.never(clock);
        Set<ReplicaSetConfig.Member> applied = new HashSet<>();
        Map<ReplicaSetConfig.Member, CompletableFuture<Long>> pending = new HashMap<>();
        long pause = FIRST_PAUSE_NANOS;
        set.raft().ifPresent(RaftGroup::announceCommit);
        while (true) {
            List<ReplicaSetConfig.Member> members =
                    set.config().map(ReplicaSetConfig::members).orElse(List.of());
            set.self().ifPresent(applied::add);
            boolean behind = collect(pending, time, applied);
            applied.retainAll(members);
            if (enough.test(List.copyOf(applied))) {
                return true;
            }
            if (deadline.hasPassed()) {
                return false;
            }
            if (behind) {
                operation.sleep(Duration.ofNanos(pause));
                pause = Math.min(2 * pause, ReplicaSet.LOOK_AGAIN_NANOS);
            }
            members.stream()
                    .filter(member -> !applied.contains(member))
                    .forEach(member -> pending.computeIfAbsent(member, set.monitor()::appliedTime));
            var _ = operation.waitFor(
                    CompletableFuture.anyOf(pending.values().toArray(CompletableFuture<?>[]::new)),
                    ReplicaSet.LOOK_AGAIN_NANOS);
        }
    }

    /** Removes the completed requests, and returns whether one must be repeated. */
    private static boolean collect(
            Map<ReplicaSetConfig.Member, CompletableFuture<Long>> pending,
            long time,
            Set<ReplicaSetConfig.Member> applied) {
        boolean behind = false;
        for (var request : Map.copyOf(pending).entrySet()) {
            if (request.getValue().isDone()) {
                pending.keySet().remove(request.getKey());
                if (Long.compareUnsigned(request.getValue().join(), time) >= 0) {
                    applied.add(request.getKey());
                } else {
                    behind = true;
                }
            }
        }
        return behind;
    }
}
