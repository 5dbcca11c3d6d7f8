package io.ostraka.replication.raft;

import io.ostraka.replication.raft.RunHistory.Count;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/** Draws the wanted members, and has the primary change the group one member at a time, as a replica set does. Thread-safe. */
@NullMarked
final class SeededMembership {
    private static final int MIN_MEMBERS = 3;
    private static final int MIN_VOTERS = 2;
    private static final long POLL_MILLIS = 50;
    private static final long SILENCE_MILLIS = 3_000;
    private static final long HANDOVER_MILLIS = 1_000;

    private final SeededGroup run;
    private volatile List<RaftMember> wanted;

    SeededMembership(SeededGroup run, RandomGenerator random) {
        this.run = run;
        int size = random.nextBoolean() ? MIN_MEMBERS : random.nextInt(MIN_MEMBERS, SeededGroup.HOSTS + 1);
        wanted = run.members.stream()
                .limit(size)
                .map(member -> member.asMember(true))
                .toList();
    }

    List<RaftMember> wanted() {
        return wanted;
    }

    /** Adds, removes, promotes or demotes one member, if enough members and voters remain. */
    void drawChange(RandomGenerator random) {
        SeededMember member = run.members.get(random.nextInt(SeededGroup.HOSTS));
        Optional<RaftMember> present = find(wanted, member.id);
        List<RaftMember> next = new ArrayList<>(wanted);
        present.ifPresent(next::remove);
        if (present.isEmpty()) {
            next.add(member.asMember(random.nextInt(4) > 0));
        } else if (next.size() < MIN_MEMBERS || random.nextBoolean()) {
            next.add(member.asMember(!present.get().votes()));
        }
        if (next.stream().filter(RaftMember::votes).count() >= MIN_VOTERS) {
            wanted = List.copyOf(next);
        }
    }

    private static Optional<RaftMember> find(List<RaftMember> members, UUID id) {
        return members.stream().filter(member -> member.id().equals(id)).findAny();
    }

    boolean isReached(RaftGroup primary) {
        return Set.copyOf(primary.membership().members()).equals(Set.copyOf(wanted))
                && primary.membership().isSettled();
    }

    void followUntilClosed() {
        while (!run.isClosed()) {
            try {
                run.primary().ifPresent(primary -> primary.group().ifPresent(group -> follow(primary.id, group)));
            } catch (RuntimeException _) {
                // The primary has ended, or has rejected the change.
            }
            FaultyNetwork.pause(POLL_MILLIS);
        }
    }

    private void follow(UUID self, RaftGroup primary) {
        Membership membership = primary.membership();
        List<RaftMember> target = wanted;
        membership.setConfiguredMembers(target.stream().map(RaftMember::id).toList());
        List<RaftMember> present = membership.members();
        List<RaftMember> next = nextStep(present, target);
        if (next.equals(present) || !membership.isSettled() || !membership.reachesMajority()) {
            return;
        }
        if (find(next, self).filter(RaftMember::votes).isEmpty()) {
            handOver(primary, next);
            return;
        }
        RaftMember last = next.getLast();
        boolean adds = next.size() > present.size();
        if (adds) {
            SeededMember added = run.member(last.id());
            added.join(last.votes() ? List.of() : next);
            if (added.group().isEmpty()) {
                return;
            }
        }
        run.history.record("The primary starts a change to " + SeededMember.describe(next));
        CompletableFuture<Void> change = membership.change(next);
        while (!change.isDone() && primary.leadership().isPresent() && !run.isClosed()) {
            boolean silent = membership.silence().getOrDefault(last.id(), 0L) > SILENCE_MILLIS;
            if (adds && (silent || !membership.reachesMajority()) && membership.interruptInitialSync()) {
                return;
            }
            FaultyNetwork.pause(POLL_MILLIS);
        }
        if (change.isDone() && !change.isCompletedExceptionally()) {
            run.history.record("The members are now " + SeededMember.describe(next));
            run.history.count(Count.MEMBERSHIP_CHANGES, 1);
        }
    }

    /** The primary of a replica set never removes or demotes itself. */
    private void handOver(RaftGroup primary, List<RaftMember> next) {
        Map<UUID, Long> silence = primary.membership().silence();
        Optional<UUID> successor = next.stream()
                .filter(RaftMember::votes)
                .map(RaftMember::id)
                .min(Comparator.comparingLong(id -> silence.getOrDefault(id, 0L)));
        primary.elections()
                .transfer(successor, HANDOVER_MILLIS)
                .completeOnTimeout(null, 2 * HANDOVER_MILLIS, TimeUnit.MILLISECONDS)
                .join();
    }

    /** Promotes and adds before it demotes and removes, so that the group keeps its voters. An added member comes last. */
    private static List<RaftMember> nextStep(List<RaftMember> present, List<RaftMember> target) {
        List<RaftMember> next = new ArrayList<>(present);
        for (boolean votes : List.of(true, false)) {
            for (RaftMember member : target) {
                if (member.votes() == votes && !present.contains(member)) {
                    find(present, member.id()).ifPresent(next::remove);
                    next.add(member);
                    return next;
                }
            }
        }
        present.stream().filter(member -> !target.contains(member)).findFirst().ifPresent(next::remove);
        return next;
    }
}
