package io.ostraka.sync.run;

import io.ostraka.core.time.Clock;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.SchemaWriter;
import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.state.Job;
import io.ostraka.sync.state.Lease;
import io.ostraka.sync.state.Limit;
import io.ostraka.sync.state.Position;
import io.ostraka.sync.state.RetryQueue;
import io.ostraka.sync.transfer.Follower;
import io.ostraka.sync.transfer.Sides;
import io.ostraka.sync.verify.CatchUp;
import io.ostraka.sync.verify.Verifier;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Brings the target level with the source for a cutover, first under writes and then with the source blocked. */
@NullMarked
final class Drain implements AutoCloseable {
    private static final Duration ACCEPTABLE_LAG = Duration.ofSeconds(2);
    private static final int MAX_CATCH_UP_ROUNDS = 20;

    /** Roughly the requests to each side in a round with few changes. Further rounds cannot save their latency. */
    private static final int ROUND_TRIPS_PER_ROUND = 20;

    private final Sides sides;
    private final Scope scope;
    private final Lease lease;
    private final Follower follower;
    private volatile boolean canceled;

    Drain(Sides sides, Job job, Lease lease) {
        this.sides = sides;
        this.lease = lease;
        scope = job.scope();
        follower = new Follower(sides, job, lease, this::check);
    }

    /** Verifies the ranges that no earlier verification covered, and reduces the lag unless the writes have stopped. */
    void prepare(boolean writesStopped) {
        catchUp();
        Verifier verifier = new Verifier(sides, scope, () -> Optional.of(catchUp()), false);
        verifier.compareDocuments(scope.wanted(sides.source(), sides.target()).values());
        requireEqual(verifier);
        sides.output().result("Verified " + verifier.compared() + " documents that no earlier verification covered.");
        follower.expedite();
        if (writesStopped) {
            do {
                follower.step();
            } while (!follower.isSettled());
            return;
        }
        long acceptableNanos = ACCEPTABLE_LAG.toNanos() + ROUND_TRIPS_PER_ROUND * pingBothSidesNanos();
        for (int round = 0; round < MAX_CATCH_UP_ROUNDS; round++) {
            long start = Clock.SYSTEM.nanos();
            catchUp();
            if (Clock.SYSTEM.nanos() - start < acceptableNanos) {
                return;
            }
        }
    }

    /** Returns only if the target equals the source, whose writes must have ended. Stores the limits to restore. */
    void finish(boolean blocked) {
        BsonTimestamp end = SourceBlock.barrier(sides.source());
        Map<String, Definition> wanted = scope.wanted(sides.source(), sides.target());
        Runnable step = () -> follower.step()
                .writtenAfter(
                        end,
                        namespace -> Optional.ofNullable(wanted.get(namespace))
                                .filter(Definition::expires)
                                .isPresent())
                .ifPresent(namespace -> {
                    throw new SyncException(
                            namespace
                                    + (blocked
                                            ? " was written after the source was blocked. Stop the clients that bypass the block, such as MongoDB users with the 'root' or 'restore' role, and writes without the shard key on a sharded MongoDB."
                                            : " was written during the cutover. Stop all clients that write to the source, and repeat it."));
                });
        follow(end, step);
        follower.expedite();
        follow(end, step);
        List<Definition> unfollowed =
                wanted.values().stream().filter(Definition::isCopiedAtCutover).toList();
        Verifier verifier = new Verifier(sides, scope, CatchUp.NONE, false);
        sides.workers().forEach(unfollowed, new CutoverCopier(sides, verifier, this::check)::copy);
        verifier.compareDefinitions(true);
        verifier.compareDocuments(wanted.values());
        requireEqual(verifier);
        follow(SourceBlock.barrier(sides.source()), step);
        requireEmptyQueue();
        // These can expire before the decision, because another cutover would copy them again.
        SchemaWriter schema = new SchemaWriter(sides.target(), this::check);
        sides.workers().forEach(unfollowed, each -> schema.alter(schema.compare(each)));
        List<Limit> limits = Limit.missing(sides.target(), sides.workers(), wanted.values());
        check();
        sides.store().saveLimits(limits);
    }

    /** Runs at least one step. */
    private void follow(BsonTimestamp time, Runnable step) {
        do {
            step.run();
        } while (!follower.isSettled() || !follower.position().isAfter(time));
    }

    /** Makes a running {@link #finish} fail before its next write. */
    void cancel() {
        canceled = true;
    }

    private long pingBothSidesNanos() {
        long start = Clock.SYSTEM.nanos();
        sides.source().now();
        sides.target().now();
        return Clock.SYSTEM.nanos() - start;
    }

    private Position catchUp() {
        follow(SourceBlock.barrier(sides.source()), follower::step);
        return follower.position();
    }

    void check() {
        if (canceled) {
            throw new SyncException("The cutover was canceled.");
        }
        lease.check();
    }

    private void requireEmptyQueue() {
        List<RetryQueue.Entry> waiting = sides.retries().page(Optional.empty());
        if (!waiting.isEmpty()) {
            throw new SyncException("Cannot copy " + waiting.getFirst() + ".");
        }
    }

    private void requireEqual(Verifier verifier) {
        if (verifier.differences() > 0) {
            requireEmptyQueue();
            throw new SyncException(
                    "The target differs from the source. 'ostraka sync verify --repair' has differing documents copied again. If an index change was postponed, undo it on the source.");
        }
    }

    @Override
    public void close() {
        follower.close();
    }
}
