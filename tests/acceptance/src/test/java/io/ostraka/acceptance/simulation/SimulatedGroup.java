package io.ostraka.acceptance.simulation;

import static io.ostraka.core.error.ErrorCode.NOT_WRITABLE_PRIMARY;

import io.ostraka.replication.Leadership;
import io.ostraka.replication.LogEntry;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ProposalOutcome;
import io.ostraka.replication.ReplicaGroup;
import io.ostraka.replication.ReplicatedState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A replica set as its primaries see it: entries are decided after a while, and the leadership can be taken away at any moment.
 * What was proposed by then is decided up to a place that a seed draws, and void behind it; the next primary knows what is stored
 * and nothing else. All members' stores are equal, so one stands for them.
 */
final class SimulatedGroup implements ReplicaGroup {
    private static final int LARGE_BYTES = 32 << 10;

    private record Proposed(Leadership under, List<byte[]> proposals, CompletableFuture<ProposalOutcome> outcome) {}

    private final ReplicatedState state;
    private final byte[] noOp;
    private final Scheduler world;
    private final Random random;
    private final AtomicReference<Leadership> leadership = new AtomicReference<>();
    private final List<Runnable> watchers = new ArrayList<>();
    private final List<Proposed> waiting = new ArrayList<>();
    /** Entries are applied one after the other, though whoever applies may have to wait. */
    private final ReentrantLock log = new ReentrantLock();

    private LogPosition position;
    private long loggedEntries;
    private long loggedBytes;
    private boolean deciding;
    private boolean closed;
    private Duration latency = Duration.ZERO;
    private Duration largeWriteDelay = Duration.ZERO;

    /** Opens one that leads at once. */
    SimulatedGroup(ReplicatedState state, byte[] noOp, Scheduler world, Random random) {
        this.state = state;
        this.noOp = noOp;
        this.world = world;
        this.random = random;
        position = state.applied();
        lead();
    }

    private void lead() {
        long term = position.term() + 1;
        position = position.next(term);
        state.apply(List.of(new LogEntry(position, term, noOp)));
        leadership.set(new Leadership(position.incarnation(), term));
    }

    /** Takes the leadership away; there is another one after so long. */
    void depose(long electionNanos) {
        Leadership over = leadership.getAndSet(null);
        if (over == null) {
            return;
        }
        List<Proposed> lost = decideSome();
        over.end();
        watchers.forEach(Runnable::run);
        world.pause(electionNanos);
        if (!closed) {
            lead();
            lost.forEach(each -> each.outcome.complete(new ProposalOutcome.Discarded()));
            watchers.forEach(Runnable::run);
        }
    }

    /** @return those that are not */
    private List<Proposed> decideSome() {
        log.lock();
        try {
            int decided = random.nextInt(waiting.size() + 1);
            List<Proposed> lost = new ArrayList<>(waiting.subList(decided, waiting.size()));
            List<Proposed> first = new ArrayList<>(waiting.subList(0, decided));
            waiting.clear();
            decide(first);
            return lost;
        } finally {
            log.unlock();
        }
    }

    private void decideAll() {
        log.lock();
        try {
            List<Proposed> batch = new ArrayList<>(waiting);
            waiting.clear();
            decide(batch);
        } finally {
            log.unlock();
        }
    }

    private void decide(List<Proposed> batch) {
        if (batch.isEmpty()) {
            return;
        }
        List<LogEntry> entries = new ArrayList<>();
        for (Proposed each : batch) {
            for (byte[] proposal : each.proposals) {
                position = position.next(each.under.term());
                entries.add(new LogEntry(position, each.under.term(), proposal));
                loggedEntries++;
                loggedBytes += proposal.length;
            }
        }
        List<Long> results;
        try {
            results = state.apply(entries);
        } catch (RuntimeException e) {
            // Proposals without an outcome would keep their locks, and the run would end only at its time limit.
            world.fail(e);
            batch.forEach(each -> each.outcome.completeExceptionally(e));
            return;
        }
        int from = 0;
        for (Proposed each : batch) {
            int to = from + each.proposals.size();
            each.outcome.complete(new ProposalOutcome.Applied(position, results.subList(from, to)));
            from = to;
        }
    }

    @Override
    public Optional<Leadership> leadership() {
        return Optional.ofNullable(leadership.get());
    }

    @Override
    public CompletableFuture<ProposalOutcome> propose(Leadership under, List<byte[]> proposals) {
        if (closed || leadership.get() != under) {
            return CompletableFuture.completedFuture(
                    new ProposalOutcome.Refused(NOT_WRITABLE_PRIMARY.because("not primary")));
        }
        Proposed proposed = new Proposed(under, proposals, new CompletableFuture<>());
        waiting.add(proposed);
        if (!deciding) {
            deciding = true;
            Thread unused = Thread.ofVirtual().name("decide").start(this::decideLater);
        }
        return proposed.outcome;
    }

    long loggedEntries() {
        return loggedEntries;
    }

    long loggedBytes() {
        return loggedBytes;
    }

    void slowWrites(Duration delay) {
        latency = delay;
    }

    void slowLargeWrites(Duration delay) {
        largeWriteDelay = delay;
    }

    private void decideLater() {
        world.pause(latency.toNanos() + 100_000 + random.nextInt(random.nextInt(20) == 0 ? 20_000_000 : 1_000_000));
        if (largeWriteDelay.isPositive()
                && waiting.stream()
                        .flatMap(each -> each.proposals.stream())
                        .anyMatch(bytes -> bytes.length > LARGE_BYTES)) {
            world.pause(largeWriteDelay.toNanos());
        }
        deciding = false;
        decideAll();
    }

    @Override
    public void watch(Runnable changed) {
        watchers.add(changed);
        changed.run();
    }

    @Override
    public boolean isAlone() {
        return true;
    }

    @Override
    public int waiting() {
        return waiting.size();
    }

    @Override
    public void close() {
        closed = true;
        Leadership over = leadership.getAndSet(null);
        decideAll();
        if (over != null) {
            over.end();
        }
    }
}
