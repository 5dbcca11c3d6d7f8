package io.ostraka.replication.raft;

import io.ostraka.replication.raft.RunHistory.Count;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Runs a real Raft group under the faults of one seed, checks it after each step, and then heals it. The seed fixes the
 * faults but not Ratis's threads, so a failure may need several runs to repeat.
 */
@NullMarked
final class SeededRun {
    private static final long PATIENCE_MILLIS = 90_000;
    private static final long POLL_MILLIS = 25;
    private static final int STEP_MILLIS = 700;
    private static final int RECOVERY_MILLIS = 2_000;

    /** Lets a healed group finish on a machine that is too busy for the short timeouts. */
    private static final long HEALED_ELECTION_MILLIS = 2_000;

    private final SplittableRandom random;
    private final SeededGroup run;
    private final RunHistory history;
    private final SeededMembership membership;
    private final SeededClients clients;
    private final SeededSteps steps;

    private SeededRun(long seed, Path directory) {
        random = new SplittableRandom(seed);
        run = new SeededGroup(directory, random.split());
        history = run.history;
        membership = new SeededMembership(run, random.split());
        clients = new SeededClients(run, random.split());
        steps = new SeededSteps(run, membership, random.split());
    }

    /** Returns the history of a run, which has its violation if it has failed. */
    static RunHistory run(long seed, int stepCount, Path directory) throws InterruptedException {
        SeededRun seeded = new SeededRun(seed, directory);
        try {
            seeded.start();
            seeded.takeSteps(stepCount);
            seeded.heal();
        } catch (AssertionError | RuntimeException e) {
            seeded.history.violate("The run has failed: " + e, e);
            seeded.recordMembers();
        } finally {
            seeded.run.close();
        }
        return seeded.history;
    }

    private void start() {
        history.count(Count.SEEDS, 1);
        run.members.forEach(SeededMember::start);
        List<RaftMember> first = membership.wanted();
        first.forEach(member -> run.attempt(() -> run.member(member.id()).join(first)));
        // Until a member has applied an entry, only its memory has the first configuration.
        await("The group elects a primary", () -> states().stream().allMatch(size -> size > 0));
        run.attempt(clients::proposeUntilStopped);
        run.attempt(membership::followUntilClosed);
    }

    private void takeSteps(int count) {
        for (int step = 0; step < count; step++) {
            // Most faults would otherwise hit a group that earlier ones have already stopped.
            long latest = history.millis() + (random.nextBoolean() ? RECOVERY_MILLIS : 0);
            await("The group recovers", () -> run.primary().isPresent() || history.millis() >= latest);
            steps.takeStep();
            long next = history.millis() + random.nextInt(STEP_MILLIS);
            await("The next step is due", () -> history.millis() >= next);
            run.members.forEach(member -> member.process().ifPresent(MemberProcess::check));
        }
    }

    private void heal() {
        steps.heal();
        await("All members start", () -> !steps.hasFaults());
        run.setElectionTimeoutMillis(HEALED_ELECTION_MILLIS);
        await(
                "The primary has the wanted members",
                () -> run.primary()
                        .flatMap(SeededMember::group)
                        .filter(membership::isReached)
                        .isPresent());
        clients.stop();
        AtomicBoolean acknowledged = new AtomicBoolean();
        await("The primary acknowledges a proposal", () -> {
            run.primary().ifPresent(primary -> {
                var _ = clients.propose(primary, Long.BYTES)
                        .thenAccept(applied -> acknowledged.compareAndSet(false, applied));
            });
            return acknowledged.get();
        });
        await("All members have the same state", () -> states().stream().allMatch(size -> size == run.states.size()));
        run.members.forEach(member -> member.process().ifPresent(MemberProcess::check));
    }

    /** Returns the size of each wanted member's state, which the checker knows to be a prefix of the history. */
    private List<Integer> states() {
        return membership.wanted().stream()
                .map(member -> run.member(member.id())
                        .process()
                        .filter(process -> process.group().isPresent())
                        .map(MemberProcess::stateSize)
                        .orElse(-1))
                .toList();
    }

    /** Waits for a condition. Meanwhile it ends faults, and throws at the first violation. */
    private void await(String expectation, BooleanSupplier condition) {
        long end = history.millis() + PATIENCE_MILLIS;
        while (true) {
            steps.endDueFaults();
            run.members.forEach(SeededMember::checkFailure);
            if (history.millis() > end) {
                history.violate("Timed out: " + expectation);
            }
            Optional<AssertionError> violation = history.violation();
            if (violation.isPresent()) {
                throw violation.get();
            }
            if (condition.getAsBoolean()) {
                return;
            }
            FaultyNetwork.pause(POLL_MILLIS);
        }
    }

    private void recordMembers() {
        for (SeededMember member : run.members) {
            history.record(member + ": " + member.process().map(String::valueOf).orElse("is down"));
        }
    }
}
