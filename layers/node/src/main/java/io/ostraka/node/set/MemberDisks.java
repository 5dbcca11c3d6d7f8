package io.ostraka.node.set;

import io.ostraka.core.operation.Operation;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.replication.raft.RaftMember;
import io.ostraka.storage.directory.DeletionSpace.Headroom;
import io.ostraka.storage.directory.DiskReserve;
import io.ostraka.storage.directory.DiskReserve.Capacity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/** Makes the primary reject writes that only a minority has disk space for. */
@NullMarked
public final class MemberDisks {
    /** The field in which a member reports that it has reached its disk reserve. */
    static final String FULL_FIELD = "diskFull";

    /** The field in which a member reports the largest write that fits. Earlier releases omit it. */
    static final String CAPACITY_FIELD = "diskCapacity";

    /** The field in which a secondary reports that it has paused replication. Earlier releases omit it. */
    static final String PAUSED_FIELD = "diskPaused";

    /** The field in which a member reports its {@link Headroom}. Earlier releases omit it. */
    static final String HEADROOM_FIELD = "diskHeadroom";

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** Applies while the majority lacks space, and during bulk deletions, which count at their worst until a poll. */
    private static final Duration FAST_POLL_INTERVAL = Duration.ofMillis(100);

    private static final long BULK_DELETION_BYTES = 1 << 20;

    private final ReplicaSet set;
    private final DiskReserve reserve;
    private final Operation operation;
    private final Map<String, CompletableFuture<Void>> requests = new HashMap<>();

    /** The last result by host: absent before the first one, and empty for an unreachable member. */
    private final Map<String, Optional<Report>> reports = new ConcurrentHashMap<>();

    private record Report(MemberProbe probe, long admittedBefore) {
        Capacity capacity() {
            return new Capacity(probe.host(), bytes(CAPACITY_FIELD));
        }

        Headroom headroom() {
            return new Headroom(probe.host(), bytes(HEADROOM_FIELD), admittedBefore);
        }

        boolean isFull() {
            return !probe.hasDiskSpace();
        }

        boolean isPaused() {
            return MemberDisks.isPaused(probe.status());
        }

        private long bytes(String field) {
            return probe.status().getInt64(field, new BsonInt64(Long.MAX_VALUE)).getValue();
        }
    }

    private MemberDisks(ReplicaSet set, Operation operation) {
        this.set = set;
        this.operation = operation;
        reserve = set.parts().reserve();
    }

    /** Whether this member has paused replication for lack of disk space. */
    public static boolean isPaused(ReplicaSet set) {
        return set.state() != MemberState.PRIMARY
                && set.raft().filter(raft -> !raft.files().hasRoom()).isPresent();
    }

    /** Whether another member's status reports that it has paused replication for lack of disk space. */
    public static boolean isPaused(BsonDocument status) {
        return BsonBoolean.TRUE.equals(status.get(PAUSED_FIELD));
    }

    /** Polls the other voting members until the operation is killed. */
    public static void watch(ReplicaSet set, Operation operation) {
        MemberDisks disks = new MemberDisks(set, operation);
        try {
            while (true) {
                disks.runRound();
            }
        } finally {
            var _ = disks.limitWrites(List.of(), 0);
        }
    }

    private void runRound() {
        if (set.group().isAlone()) {
            operation.sleep(POLL_INTERVAL);
            return;
        }
        List<SetConfig.Member> voters = set.config().map(SetConfig::members).orElse(List.of()).stream()
                .filter(SetConfig.Member::votes)
                .toList();
        List<SetConfig.Member> others = voters.stream()
                .filter(member -> !set.self().equals(Optional.of(member)))
                .toList();
        long admitted = reserve.deletions().admittedBytes();
        poll(others, admitted);
        for (long i = 0; i < POLL_INTERVAL.dividedBy(FAST_POLL_INTERVAL); i++) {
            // A member in initial sync is configured to vote, but is not part of the majority yet.
            List<UUID> active = activeVoters();
            List<String> hosts = active.stream()
                    .flatMap(id -> set.known().flatMap(known -> known.member(id)).stream())
                    .map(SetConfig.Member::host)
                    .toList();
            boolean enough = limitWrites(
                    lastReports(others).stream()
                            .filter(report -> hosts.contains(report.probe().host()))
                            .toList(),
                    Math.min(voters.size(), active.size()) / 2);
            operation.sleep(FAST_POLL_INTERVAL);
            if (!enough || reserve.deletions().admittedBytes() - admitted >= BULK_DELETION_BYTES) {
                return;
            }
        }
    }

    private List<UUID> activeVoters() {
        return set.raft().map(RaftGroup::members).orElse(List.of()).stream()
                .filter(RaftMember::votes)
                .map(RaftMember::id)
                .toList();
    }

    /** Polls in parallel and waits only briefly, so that a stalled member does not delay the reports of the others. */
    private void poll(List<SetConfig.Member> members, long admitted) {
        requests.values().removeIf(CompletableFuture::isDone);
        List<CompletableFuture<Void>> started = new ArrayList<>();
        for (SetConfig.Member member : members) {
            if (!requests.containsKey(member.host())) {
                started.add(CompletableFuture.runAsync(() -> request(member, admitted), Thread::startVirtualThread));
                requests.put(member.host(), started.getLast());
            }
        }
        var _ = operation.waitFor(
                CompletableFuture.allOf(started.toArray(CompletableFuture<?>[]::new)), FAST_POLL_INTERVAL.toNanos());
    }

    private void request(SetConfig.Member member, long admitted) {
        reports.put(
                member.host(),
                set.about(member, operation)
                        .map(status -> new Report(new MemberProbe(member.host(), status), admitted)));
    }

    private List<Report> lastReports(List<SetConfig.Member> members) {
        List<String> hosts = members.stream().map(SetConfig.Member::host).toList();
        reports.keySet().retainAll(hosts);
        // A paused member has no space left to protect, so it must not fail writes just by replying first.
        boolean complete = reports.keySet().containsAll(hosts);
        return hosts.stream()
                .flatMap(host -> reports.getOrDefault(host, Optional.empty()).stream())
                .filter(report -> complete || !report.isPaused())
                .toList();
    }

    /** Sets the limits for a majority with {@code needed} secondaries. Returns whether they are above their reserves. */
    private boolean limitWrites(List<Report> all, int needed) {
        List<Report> secondaries = all.stream()
                .filter(report -> report.probe().acknowledgesWrites())
                .toList();
        boolean enough = hosts(secondaries, report -> !report.isFull()).size() >= needed;
        boolean replicating = hosts(secondaries, report -> !report.isPaused()).size() >= needed;
        reserve.setPausedMembers(replicating ? List.of() : hosts(all, Report::isPaused));
        reserve.setFullMembers(enough ? List.of() : hosts(all, Report::isFull));
        Comparator<Capacity> bySize = Comparator.comparingLong(Capacity::bytes);
        reserve.setMajorityCapacity(secondaries.stream()
                .map(Report::capacity)
                .sorted(bySize.reversed())
                .limit(needed)
                .min(bySize)
                .orElse(Capacity.UNLIMITED));
        reserve.deletions().limitBy(secondaries.stream().map(Report::headroom).toList(), needed);
        return enough;
    }

    private static List<String> hosts(List<Report> reports, Predicate<Report> condition) {
        return reports.stream()
                .filter(condition)
                .map(report -> report.probe().host())
                .toList();
    }
}
