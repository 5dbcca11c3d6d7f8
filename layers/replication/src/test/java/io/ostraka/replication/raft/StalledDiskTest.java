package io.ostraka.replication.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.replication.Leadership;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ProposalOutcome;
import io.ostraka.replication.disk.EmulatedDisk;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The election timeout never expires here, so only a step-down changes the leader. */
@Execution(ExecutionMode.CONCURRENT)
class StalledDiskTest extends RaftFixture {
    private final Map<Node, EmulatedDisk> disks = new HashMap<>();
    private List<Node> all;
    private List<Node> followers;
    private Node leader;
    private Leadership term;

    @BeforeEach
    void start() throws Exception {
        times = new RaftTimes(200, 400, 50, 150, 3_000, 600);
        electionTimeout = 600_000;
        all = IntStream.rangeClosed(1, 3)
                .mapToObj(number -> {
                    EmulatedDisk disk = new EmulatedDisk(temporary.resolve("disk" + number), number);
                    Node node = new Node(number, disk.mount());
                    disks.put(node, disk);
                    return node;
                })
                .toList();
        all.forEach(node -> node.create(all.stream().map(Node::member).toList()));
        until(() -> all.stream().anyMatch(this::leadsAll));
        leader = all.stream().filter(this::leadsAll).findFirst().orElseThrow();
        term = leadership(leader);
        followers = all.stream().filter(node -> !node.equals(leader)).toList();
    }

    private boolean leadsAll(Node candidate) {
        long current = candidate.group.leadership().map(Leadership::term).orElse(-1L);
        return all.stream()
                .allMatch(node -> node.state.applied().term() == current
                        && node.group.elections().term() == current);
    }

    @AfterEach
    void removeDisks() {
        disks.values().forEach(EmulatedDisk::close);
    }

    private CompletableFuture<ProposalOutcome> propose(String text) {
        return leader.group.propose(term, text.getBytes(UTF_8));
    }

    private void assertAppliedWithoutElection(CompletableFuture<ProposalOutcome> outcome) throws Exception {
        assertThat(outcome.get(PATIENCE_SECONDS, TimeUnit.SECONDS)).isInstanceOf(ProposalOutcome.Applied.class);
        assertThat(term.isOver()).isFalse();
        assertThat(all).allMatch(node -> node.group.elections().term() == term.term());
    }

    /** Slows the leader's disk last. Otherwise it could trail on an entry that is still in flight, and rightly step down. */
    private void slowLeaderAnd(List<Node> others, Consumer<EmulatedDisk> fault) throws InterruptedException {
        others.forEach(node -> fault.accept(disks.get(node)));
        until(leader.group.log()::isIdle);
        fault.accept(disks.get(leader));
    }

    /** Waits for the heartbeats of twice the time after which a stalled leader steps down. */
    private void outlastAStall() throws InterruptedException {
        AtomicInteger heartbeats = new AtomicInteger();
        intercept = (member, request) -> {
            if (member.equals(followers.getFirst().id)) {
                heartbeats.incrementAndGet();
            }
            return request;
        };
        until(() -> heartbeats.get() > 2 * StallDetector.STALL_SAMPLES || term.isOver());
    }

    @Test
    void aStalledLeaderCostsOneFailoverAndIsUnelectableUntilItsDiskAnswers() throws Exception {
        disks.get(leader).stall();
        var inFlight = propose("in flight");
        Node successor = leader(followers);
        write(successor, "after");
        assertThat(term.isOver()).isTrue();
        assertThat(leader.group.isDiskStalled()).isTrue();
        assertThat(leader.group.elections().isFrozen()).isTrue();

        disks.get(leader).resume();
        until(() -> leader.state.texts().contains("after")
                && !leader.group.elections().isFrozen());
        assertThat(inFlight.join()).isInstanceOf(ProposalOutcome.Applied.class);
        assertThat(leader.group.diskWaitMillis()).isLessThan(StallDetector.STALL_SAMPLES * times.heartbeat());
        assertThat(all).allMatch(node -> node.group.elections().term() == term.term() + 1);
    }

    @Test
    void aStalledLeaderIsReplacedEvenIfNoWriteReachesItsLog() throws Exception {
        until(leader.group.log()::isIdle);
        disks.get(leader).stall();
        write(leader(followers), "after");
    }

    @Test
    void disksThatAllStallCauseNoElection() throws Exception {
        slowLeaderAnd(followers, EmulatedDisk::stall);
        var outcome = propose("slow");
        outlastAStall();
        until(() -> all.stream().allMatch(node -> node.group.isDiskStalled()));
        assertThat(outcome).isNotDone();
        followers.forEach(node -> disks.get(node).resume());
        disks.get(leader).resume();
        assertAppliedWithoutElection(outcome);
    }

    @Test
    void aLeaderStaysIfNoMajorityCouldReplaceIt() throws Exception {
        slowLeaderAnd(List.of(followers.getLast()), EmulatedDisk::stall);
        var outcome = propose("slow");
        outlastAStall();
        disks.get(leader).resume();
        assertAppliedWithoutElection(outcome);
    }

    @Test
    void disksThatAreAllSlowerThanAStallCauseNoElection() throws Exception {
        slowLeaderAnd(followers, disk -> disk.delaySyncs((StallDetector.STALL_SAMPLES + 4) * times.heartbeat()));
        var _ = propose("first");
        until(() -> disks.get(leader).waitingSyncs() > 0);
        var _ = propose("second");
        assertAppliedWithoutElection(propose("third"));
        assertAppliedWithoutElection(propose("fourth"));
    }

    @Test
    void aLargeWriteThatTakesLongerThanAStallCausesNoElection() throws Exception {
        disks.values().forEach(disk -> disk.delaySyncs(2 * times.heartbeat()));
        assertAppliedWithoutElection(propose("x".repeat(12 * RaftConfig.PART_BYTES)));
    }

    @Test
    void lockedFilesStayUnchangedAndCauseNoElection() throws Exception {
        leader.group.files().setLocked(true);
        until(() -> leader.group.log().isIdle()
                && leader.group.log().end().index() == leader.group.log().commitIndex());
        LogPosition end = leader.group.log().end();
        outlastAStall();
        assertThat(leader.group.log().end()).isEqualTo(end);

        leader.group.files().setLocked(false);
        followers.getLast().group.files().setLocked(true);
        var outcome = propose("beside a locked secondary");
        outlastAStall();
        assertAppliedWithoutElection(outcome);
        assertThat(all).noneMatch(node -> node.group.isDiskStalled());
    }
}
