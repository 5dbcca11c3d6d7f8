package io.ostraka.replication.raft;

import io.ostraka.replication.raft.FaultyNetwork.Faults;
import io.ostraka.replication.raft.FaultyNetwork.Link;
import io.ostraka.replication.raft.RunHistory.Count;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/** Draws the steps of a {@link SeededRun}. Each fault ends by itself after a drawn time, so faults overlap. Not thread-safe. */
@NullMarked
final class SeededSteps {
    private enum Kind {
        STALL_DISKS(4),
        SLOW_DISKS(2),
        FAIL_SYNC(1),
        CUT_POWER(3),
        KILL(1),
        PARTITION(2),
        DISTURB_MESSAGES(2),
        BREAK_CHANNELS(2),
        HAND_OVER(1),
        START_ELECTION(1),
        CHANGE_MEMBERS(2),
        TRUNCATE_LOGS(2);

        final int weight;

        Kind(int weight) {
            this.weight = weight;
        }
    }

    private record Ending(long dueMillis, String description, Runnable action) {}

    private static final int FAULT_MILLIS = 2_000;
    private static final int RESTART_MILLIS = 600;
    private static final int MAX_SYNC_MILLIS = 30;
    private static final long HANDOVER_MILLIS = 1_000;

    private final SeededGroup run;
    private final SeededMembership membership;
    private final SplittableRandom seeds;
    private final List<Kind> kinds = new ArrayList<>();
    private final Queue<Ending> endings = new PriorityQueue<>(Comparator.comparingLong(Ending::dueMillis));
    private final int syncMillis;
    private SeededMember lastPrimary;

    SeededSteps(SeededGroup run, SeededMembership membership, SplittableRandom seeds) {
        this.run = run;
        this.membership = membership;
        this.seeds = seeds;
        lastPrimary = run.members.getFirst();
        // Each seed has its own mix, because some faults hide others.
        for (Kind kind : Kind.values()) {
            kinds.addAll(Collections.nCopies(kind.weight * seeds.nextInt(4), kind));
        }
        kinds.add(Kind.CUT_POWER);
        syncMillis = seeds.nextBoolean() ? 0 : seeds.nextInt(MAX_SYNC_MILLIS);
        run.history.record("A normal sync takes " + syncMillis + " ms");
        run.members.forEach(member -> member.disk.delaySyncs(syncMillis));
    }

    /** Takes one step. It has a generator of its own, so that the state of the group does not change later steps. */
    void takeStep() {
        RandomGenerator random = seeds.split();
        lastPrimary = run.primary().orElse(lastPrimary);
        run.history.count(Count.STEPS, 1);
        switch (kinds.get(random.nextInt(kinds.size()))) {
            case STALL_DISKS -> stall(drawMembers(random), random);
            case SLOW_DISKS -> slowDown(drawMembers(random), random);
            case FAIL_SYNC ->
                announce("Fail the next sync of", drawMember(random)).disk.failNextSync();
            case CUT_POWER -> cutPower(drawMembers(random), random);
            case KILL -> kill(drawMembers(random), random);
            case PARTITION -> partition(drawMembers(random), random);
            case DISTURB_MESSAGES -> disturbMessages(random);
            case BREAK_CHANNELS ->
                announce("Break the channels of", drawMembers(random))
                        .forEach(member -> run.network.breakChannels(member.id));
            case HAND_OVER -> handOver(drawMember(random));
            case START_ELECTION -> startElection(drawMember(random));
            case CHANGE_MEMBERS -> {
                membership.drawChange(random);
                run.history.record("Want the members " + SeededMember.describe(membership.wanted()));
            }
            case TRUNCATE_LOGS ->
                announce("Truncate the logs of", drawMembers(random))
                        .forEach(
                                member -> member.group().ifPresent(group -> run.attempt(group.log()::startTruncation)));
        }
    }

    /** Ends the faults whose time is over. */
    void endDueFaults() {
        while (!endings.isEmpty() && endings.element().dueMillis() <= run.history.millis()) {
            Ending ending = endings.remove();
            run.history.record(ending.description());
            ending.action().run();
        }
    }

    /** Heals the disks and the network at once. Members that are down still start at their drawn times. */
    void heal() {
        run.history.record("Heal the disks and the network");
        run.members.forEach(member -> member.disk.heal());
        run.network.block(Set.of());
        run.network.setFaults(Faults.NONE);
    }

    boolean hasFaults() {
        return !endings.isEmpty();
    }

    private void after(long millis, String description, Runnable action) {
        endings.add(new Ending(run.history.millis() + millis, description, action));
    }

    private <T> T announce(String step, T target) {
        run.history.record(step + " " + target);
        return target;
    }

    private SeededMember drawMember(RandomGenerator random) {
        List<RaftMember> wanted = membership.wanted();
        return run.member(wanted.get(random.nextInt(wanted.size())).id());
    }

    /** Draws one member, the primary, all but the primary, a subset or all, in a random order. */
    private List<SeededMember> drawMembers(RandomGenerator random) {
        List<SeededMember> members = new ArrayList<>(
                switch (random.nextInt(5)) {
                    case 0 -> List.of(drawMember(random));
                    case 1 -> List.of(lastPrimary);
                    case 2 ->
                        run.members.stream()
                                .filter(member -> !member.equals(lastPrimary))
                                .toList();
                    case 3 ->
                        run.members.stream().filter(_ -> random.nextBoolean()).toList();
                    default -> run.members;
                });
        Collections.shuffle(members, random);
        return members;
    }

    private void stall(List<SeededMember> members, RandomGenerator random) {
        announce("Stall the disks of", members).forEach(member -> member.disk.stall());
        run.history.count(Count.STALLS, members.size());
        after(
                random.nextInt(2 * FAULT_MILLIS),
                "Resume the disks of " + members,
                () -> members.forEach(member -> member.disk.resume()));
    }

    private void slowDown(List<SeededMember> members, RandomGenerator random) {
        int millis = 5 << random.nextInt(7);
        announce("Delay each sync by " + millis + " ms on", members).forEach(member -> member.disk.delaySyncs(millis));
        after(
                random.nextInt(2 * FAULT_MILLIS),
                "End the delay of syncs on " + members,
                () -> members.forEach(member -> member.disk.delaySyncs(syncMillis)));
    }

    private void cutPower(List<SeededMember> members, RandomGenerator random) {
        announce("Cut the power of", members).forEach(member -> member.end(false));
        members.forEach(SeededMember::cutPower);
        restartLater(members, random);
    }

    private void kill(List<SeededMember> members, RandomGenerator random) {
        announce("Kill", members).forEach(SeededMember::kill);
        restartLater(members, random);
    }

    /** The former primary often comes last, because its log would hide what the others have lost. */
    private void restartLater(List<SeededMember> members, RandomGenerator random) {
        int primaryDelay = random.nextInt(3) > 0 ? RESTART_MILLIS + random.nextInt(FAULT_MILLIS) : 0;
        for (SeededMember member : members) {
            int delay = random.nextInt(RESTART_MILLIS) + (member.equals(lastPrimary) ? primaryDelay : 0);
            after(delay, "Start " + member, member::start);
        }
    }

    private void partition(List<SeededMember> side, RandomGenerator random) {
        int directions = random.nextInt(4);
        boolean outgoing = directions != 0;
        boolean incoming = directions != 1;
        List<SeededMember> others = random.nextInt(4) == 0
                ? List.of(drawMember(random))
                : run.members.stream().filter(member -> !side.contains(member)).toList();
        Set<Link> links = new HashSet<>();
        for (SeededMember member : side) {
            for (SeededMember other : others) {
                if (outgoing) {
                    links.add(new Link(member.id, other.id));
                }
                if (incoming) {
                    links.add(new Link(other.id, member.id));
                }
            }
        }
        run.history.record("Block " + side + (incoming ? " <-" : " -") + (outgoing ? "> " : " ") + others);
        run.network.block(links);
        after(random.nextInt(FAULT_MILLIS), "End the partition", () -> run.network.block(Set.of()));
    }

    private void disturbMessages(RandomGenerator random) {
        Faults faults = new Faults(
                random.nextInt(4) / 20.0, random.nextInt(4) / 10.0, random.nextInt(4) / 5.0, 10 << random.nextInt(7));
        run.network.setFaults(announce("Disturb messages with", faults));
        after(random.nextInt(2 * FAULT_MILLIS), "Stop disturbing messages", () -> run.network.setFaults(Faults.NONE));
    }

    /** A replica set rejects a request to elect a non-voter, which Ratis would shut down. */
    private void startElection(SeededMember member) {
        announce("Start an election on", member)
                .group()
                .ifPresent(group -> run.attempt(() -> {
                    Membership known = group.membership();
                    if (known.isSettled()
                            && known.members().contains(member.asMember(true))
                            && membership.wanted().contains(member.asMember(true))) {
                        group.elections().start();
                    }
                }));
    }

    private void handOver(SeededMember successor) {
        boolean stepsDown = successor.equals(lastPrimary);
        run.history.record(stepsDown ? "Step down " + successor : "Hand over from " + lastPrimary + " to " + successor);
        lastPrimary
                .group()
                .ifPresent(group -> run.attempt(() -> {
                    var _ = group.elections()
                            .transfer(stepsDown ? Optional.empty() : Optional.of(successor.id), HANDOVER_MILLIS);
                }));
    }
}
