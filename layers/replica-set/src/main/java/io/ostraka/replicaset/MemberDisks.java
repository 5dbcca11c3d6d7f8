package io.ostraka.replicaset;

import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Waiting;
import io.ostraka.replication.FlowControl;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.replication.raft.RaftMember;
import io.ostraka.storage.directory.DiskAdmission;
import io.ostraka.storage.directory.DiskAdmission.Report;
import io.ostraka.storage.directory.DiskMonitor;
import io.ostraka.storage.directory.DiskState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/** Carries the disk state of each secondary to the primary's {@link DiskAdmission}, and its applied time to {@link FlowControl}. */
@NullMarked
public final class MemberDisks {
    /** Whether the member's state is worse than {@code NORMAL}. */
    static final String FULL_FIELD = "diskFull";

    /** The member's window, which is 0 in the state {@code FULL}. */
    private static final String WINDOW_FIELD = "diskCapacity";

    private static final String PAUSED_FIELD = "diskPaused";

    private static final String STALLED_FIELD = "diskStalled";

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** Applies while a secondary lacks space, and during bulk writes, which use up the window. */
    private static final Duration FAST_POLL_INTERVAL = Duration.ofMillis(100);

    private static final long BULK_WRITE_BYTES = 1 << 20;

    private final ReplicaSet set;
    private final DiskAdmission admission;
    private final FlowControl flow;

    private final Map<String, CompletableFuture<Void>> requests = new HashMap<>();

    /** The last reply of each reachable member, by host. */
    private final Map<String, Reply> replies = new ConcurrentHashMap<>();

    private record Reply(MemberProbe probe, long admittedBefore, long nanos, long primaryTime) {
        FlowControl.Report progress() {
            return new FlowControl.Report(probe.host(), probe.appliedTime(), nanos, primaryTime);
        }

        Report report() {
            long window = probe.status()
                    .getInt64(WINDOW_FIELD, new BsonInt64(Long.MAX_VALUE))
                    .getValue();
            DiskState belowReserve = window > 0 ? DiskState.LOW : DiskState.FULL;
            return new Report(
                    probe.host(), probe.hasDiskSpace() ? DiskState.NORMAL : belowReserve, window, admittedBefore);
        }
    }

    private MemberDisks(ReplicaSet set, FlowControl flow) {
        this.set = set;
        this.flow = flow;

        admission = set.parts().disk();
    }

    /** Adds this member's report to its status. */
    static void describe(ReplicaSet set, BsonDocument status) {
        DiskMonitor.Status disk = set.parts().disk().monitor().status();
        status.append(FULL_FIELD, BsonBoolean.valueOf(disk.state() != DiskState.NORMAL))
                .append(WINDOW_FIELD, new BsonInt64(disk.windowBytes()))
                .append(PAUSED_FIELD, BsonBoolean.valueOf(isPaused(set)))
                .append(STALLED_FIELD, BsonBoolean.valueOf(isStalled(set)));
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

    /** Whether a write to this member's Raft log has been waiting for the disk for several seconds. */
    public static boolean isStalled(ReplicaSet set) {
        return set.raft().filter(RaftGroup::isDiskStalled).isPresent();
    }

    /** Whether another member's status reports a stalled disk. */
    public static boolean isStalled(BsonDocument status) {
        return BsonBoolean.TRUE.equals(status.get(STALLED_FIELD));
    }

    /** Starts polling the other voting members, and returns what stops it and discards their reports. */
    static AutoCloseable watch(ReplicaSet set, FlowControl flow, Task task) {
        MemberDisks disks = new MemberDisks(set, flow);
        task.start(Trigger.NOW, operation -> {
            if (set.group().isAlone()) {
                return Trigger.poll(POLL_INTERVAL);
            }
            disks.runRound(operation);
            return Trigger.NOW;
        });
        return () -> {
            task.stop();
            disks.admission.setReports(List.of(), 0);
            flow.reset();
        };
    }

    /** Polls once, and passes on the replies as they arrive until the next poll is due. */
    private void runRound(Operation operation) {
        Clock clock = set.parts().clock();
        long started = clock.nanos();
        Deadline next = new Deadline(clock, started + Waiting.untilNextRound(clock, POLL_INTERVAL.toNanos()));
        List<String> others = otherVoterHosts();
        long admitted = admission.admittedBytes();
        poll(others, admitted, operation);
        do {
            boolean allReplied = requests.values().stream().allMatch(CompletableFuture::isDone);
            boolean normal = passOnReplies(others);
            CompletableFuture<Void> bulk = admission.afterAdmitting(admitted + BULK_WRITE_BYTES);
            if (!normal || !allReplied || flow.isLagged()) {
                operation.sleep(FAST_POLL_INTERVAL);
            } else if (operation.waitFor(bulk, next.nanosLeft())) {
                operation.sleep(Duration.ofNanos(Math.max(0, started + FAST_POLL_INTERVAL.toNanos() - clock.nanos())));
            }
            if (!normal || bulk.isDone()) {
                return;
            }
        } while (!next.hasPassed());
    }

    /** Returns whether all voters that have replied have disk space. */
    private boolean passOnReplies(List<String> others) {
        // A member in initial sync is configured to vote, but is not part of the majority yet.
        List<UUID> active = activeVoters().map(RaftMember::id).toList();
        List<Report> reports = new ArrayList<>();
        List<FlowControl.Report> progress = new ArrayList<>();
        boolean normal = true;
        for (String host : others) {
            Reply reply = replies.get(host);
            if (reply != null
                    && active.contains(reply.probe().id())
                    && !reply.probe().isLocked()) {
                reports.add(reply.report());
                progress.add(reply.progress());
                normal &= reports.getLast().state() == DiskState.NORMAL;
            }
        }
        int needed = Math.min(others.size() + 1, active.size()) / 2;
        admission.setReports(reports, needed);
        flow.update(set.parts().data().time(), progress, needed);
        return normal;
    }

    /** Includes a removed member, which keeps its vote until the new voters have finished initial sync. */
    private List<String> otherVoterHosts() {
        Stream<String> configured = set.config().map(ReplicaSetConfig::members).orElse(List.of()).stream()
                .filter(member -> member.votes() && !set.self().equals(Optional.of(member)))
                .map(ReplicaSetConfig.Member::host);
        Stream<String> active = activeVoters()
                .filter(voter -> !voter.id().equals(set.parts().self()))
                .map(voter -> set.known()
                        .flatMap(known -> known.member(voter.id()))
                        .map(ReplicaSetConfig.Member::host)
                        .orElse(voter.address()));
        return Stream.concat(configured, active).distinct().toList();
    }

    private Stream<RaftMember> activeVoters() {
        return set.raft().map(raft -> raft.membership().members()).orElse(List.of()).stream()
                .filter(RaftMember::votes);
    }

    /** Polls in parallel and waits only briefly, so that a stalled member does not delay the reports of the others. */
    private void poll(List<String> hosts, long admitted, Operation operation) {
        replies.keySet().retainAll(hosts);
        requests.values().removeIf(CompletableFuture::isDone);
        List<CompletableFuture<Void>> started = new ArrayList<>();
        for (String host : hosts) {
            if (!requests.containsKey(host)) {
                started.add(Async.run("member-status", () -> request(host, admitted, operation)));
                requests.put(host, started.getLast());
            }
        }
        var _ = operation.waitFor(
                CompletableFuture.allOf(started.toArray(CompletableFuture<?>[]::new)), FAST_POLL_INTERVAL.toNanos());
    }

    private void request(String host, long admitted, Operation operation) {
        long nanos = set.parts().clock().nanos();
        long time = set.parts().data().time();

        Optional<MemberProbe> probe = set.config()
                .flatMap(config -> config.member(host))
                .map(member -> set.monitor().status(member, operation).map(status -> new MemberProbe(host, status)))
                .orElseGet(() -> set.monitor().probeHost(host, operation));
        probe.ifPresentOrElse(
                found -> replies.put(host, new Reply(found, admitted, nanos, time)), () -> replies.remove(host));
    }
}
