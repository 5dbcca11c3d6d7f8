package io.ostraka.node.set;

import io.ostraka.core.operation.Operation;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.replication.raft.RaftMember;
import io.ostraka.storage.directory.DiskReserve;
import io.ostraka.storage.directory.DiskReserve.Capacity;
import io.ostraka.storage.directory.SecondaryHeadroom.Headroom;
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
import java.util.stream.Stream;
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

    /** Applies while the majority lacks space, and during bulk writes, which count at their worst until a poll. */
    private static final Duration FAST_POLL_INTERVAL = Duration.ofMillis(100);

    private static final long BULK_WRITE_BYTES = 1 << 20;

    private final ReplicaSet set;
    private final DiskReserve reserve;
    private final Operation operation;
    private final Map<String, CompletableFuture<Void>> requests = new HashMap<>();

    /** The last result by host: absent before the first one, and empty for an unreachable member. */
    private final Map<String, Optional<Report>> reports = new ConcurrentHashMap<>();

    private record Report(MemberProbe probe, long admittedBefore, long catchUpBytes) {
        Capacity capacity() {
            return new Capacity(probe.host(), bytes(CAPACITY_FIELD));
        }

        Headroom headroom() {
            return new Headroom(probe.host(), bytes(HEADROOM_FIELD) - catchUpBytes, admittedBefore);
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
                && set.raft().filter(raft -> raft.files().isPaused()).isPresent();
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
        List<String> others = otherVoterHosts();
        long admitted = reserve.secondaries().admittedBytes();
        poll(others, admitted);
        for (long i = 0; i < POLL_INTERVAL.dividedBy(FAST_POLL_INTERVAL); i++) {
            // A member in initial sync is configured to vote, but is not part of the majority yet.
            List<UUID> active = activeVoters().map(RaftMember::id).toList();
            boolean enough = limitWrites(
                    lastReports(others).stream()
                            .filter(report -> active.contains(report.probe().id()))
                            .toList(),
                    Math.min(others.size() + 1, active.size()) / 2);
            operation.sleep(FAST_POLL_INTERVAL);
            if (!enough || reserve.secondaries().admittedBytes() - admitted >= BULK_WRITE_BYTES) {
                return;
            }
        }
    }

    /** Includes a removed member, which keeps its vote until the new voters have finished initial sync. */
    private List<String> otherVoterHosts() {
        Stream<String> configured = set.config().map(SetConfig::members).orElse(List.of()).stream()
                .filter(member -> member.votes() && !set.self().equals(Optional.of(member)))
                .map(SetConfig.Member::host);
        Stream<String> active = activeVoters()
                .filter(voter -> !voter.id().equals(set.parts().self()))
                .map(voter -> set.known()
                        .flatMap(known -> known.member(voter.id()))
                        .map(SetConfig.Member::host)
                        .orElse(voter.address()));
        return Stream.concat(configured, active).distinct().toList();
    }

    private Stream<RaftMember> activeVoters() {
        return set.raft().map(RaftGroup::members).orElse(List.of()).stream().filter(RaftMember::votes);
    }

    /** Polls in parallel and waits only briefly, so that a stalled member does not delay the reports of the others. */
    private void poll(List<String> hosts, long admitted) {
        requests.values().removeIf(CompletableFuture::isDone);
        List<CompletableFuture<Void>> started = new ArrayList<>();
        for (String host : hosts) {
            if (!requests.containsKey(host)) {
                started.add(CompletableFuture.runAsync(() -> request(host, admitted), Thread::startVirtualThread));
                requests.put(host, started.getLast());
            }
        }
        var _ = operation.waitFor(
                CompletableFuture.allOf(started.toArray(CompletableFuture<?>[]::new)), FAST_POLL_INTERVAL.toNanos());
    }

    private void request(String host, long admitted) {
        // Read before the request, so that a member that keeps up has nothing to catch up on.
        long commitIndex = runningGroup().map(RaftGroup::commitIndex).orElse(0L);
        // A request for a configured member also tells an emptied process that this replica set counts on it.
        Optional<MemberProbe> probe = set.config()
                .flatMap(config -> config.member(host))
                .map(member -> set.about(member, operation).map(status -> new MemberProbe(host, status)))
                .orElseGet(() -> MemberProbe.of(set, host, operation));
        reports.put(host, probe.map(found -> new Report(found, admitted, catchUpBytes(found, commitIndex))));
    }

    /** A lagging member must store the committed writes first, if a failure makes the majority depend on it. */
    private long catchUpBytes(MemberProbe probe, long commitIndex) {
        return runningGroup()
                .map(raft -> raft.files()
                        .catchUpBytes(
                                probe.logEndIndex().orElse(commitIndex),
                                commitIndex,
                                raft.logEnd().index()))
                .orElse(0L);
    }

    private Optional<RaftGroup> runningGroup() {
        return set.raft().filter(raft -> !raft.hasEnded());
    }

    private List<Report> lastReports(List<String> hosts) {
        reports.keySet().retainAll(hosts);
        // The majority has committed without a paused or lagging member, which must not fail writes by replying first.
        boolean complete = reports.keySet().containsAll(hosts);
        return hosts.stream()
                .flatMap(host -> reports.getOrDefault(host, Optional.empty()).stream())
                .filter(report -> complete || !(report.isPaused() || report.catchUpBytes() > 0))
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
        // A paused member does not catch up, so writes must stop waiting for it.
        boolean lagging = replicating
                && hosts(secondaries, report -> report.catchUpBytes() == 0).size() < needed;
        reserve.secondaries().limitBy(secondaries.stream().map(Report::headroom).toList(), needed, lagging);
        return enough;
    }

    private static List<String> hosts(List<Report> reports, Predicate<Report> condition) {
        return reports.stream()
                .filter(condition)
                .map(report -> report.probe().host())
                .toList();
    }
}
