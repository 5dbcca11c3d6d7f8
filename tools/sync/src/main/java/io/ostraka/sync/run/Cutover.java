package io.ostraka.sync.run;

import com.mongodb.MongoException;
import io.ostraka.core.time.Clock;
import io.ostraka.sync.catalog.SchemaWriter;
import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.check.Access;
import io.ostraka.sync.check.Findings;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.client.Workers;
import io.ostraka.sync.state.CollectionState;
import io.ostraka.sync.state.Job;
import io.ostraka.sync.state.Lease;
import io.ostraka.sync.state.Phase;
import io.ostraka.sync.state.StateStore;
import io.ostraka.sync.transfer.Sides;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Moves writes from the source to the target. Repeating it continues from the stored {@link Phase}. */
@NullMarked
public record Cutover(
        Sides sides, boolean reverse, boolean users, boolean allowWritable, boolean writesStopped, Duration maxBlock) {
    /** Returns when the target accepts writes. */
    public void run(Scope given) {
        sides.job(given);
        sides.workers().withSilentWriteTimeout(maxBlock, this::continueFromStoredPhase);
    }

    private void continueFromStoredPhase() {
        try (Lease lease = Lease.acquire(sides.store(), sides.workers(), true)
                .orElseThrow(() -> new SyncException("Another cutover is running, or the sync did not hand over."))) {
            Job job = sides.workers().retry(sides.store()::requireJob);
            if (job.phase().isDecided()) {
                if (job.reverses() != reverse) {
                    throw new SyncException("The cutover was decided " + (reverse ? "without" : "with")
                            + " --reverse. Repeat it the same way.");
                }
                complete(lease);
                sides.output().result("Cutover complete. The target accepts writes.");
            } else {
                new SyncRun(sides).restoreBlocks(job, lease);
                sides.workers().retryStep(this::checkAccess);
                sides.workers().retryStep(this::checkBlockSuffices);
                long blockedNanos = drain(job, lease);
                complete(lease);
                sides.output()
                        .result("Cutover complete. The target accepts writes, which were blocked for "
                                + Output.secondsSince(blockedNanos) + ".");
            }
        }
    }

    private void checkAccess() {
        Findings findings = new Findings(sides.output());
        Set<String> namespaces = sides.store().collections().keySet();
        Access source = Access.of(sides.source());
        source.checkCutover(findings::error);
        source.checkShardedWriteBlock(findings);
        if (reverse) {
            source.checkWriting("source", namespaces, allowWritable, findings);
            Access target = Access.of(sides.target());
            target.checkReading("target", namespaces, findings);
            target.checkCutover(findings::error);
        }
        findings.requireNoErrors();
    }

    private void checkBlockSuffices() {
        String namespace = sides.store().note(StateStore.UNBLOCKABLE_NOTE);
        if (!namespace.isEmpty() && !writesStopped) {
            throw new SyncException(
                    "The application writes to " + namespace
                            + " without the shard key, which MongoDB's write block does not stop. Stop the application's writes, and repeat the cutover with --writes-stopped.");
        }
    }

    /** Leaves the source blocked and equal to the target, or else open. Returns when the block began. */
    private long drain(Job job, Lease lease) {
        try (Drain drain = new Drain(sides, job, lease);
                ExecutorService thread = Workers.newPool(1)) {
            sides.workers().retryStep(drain::prepare);
            sides.workers().retryStep(this::checkBlockSuffices);
            SourceBlock block = new SourceBlock(sides.source(), lease.owner());
            sides.workers().retryStep(() -> {
                lease.check();
                block.claim();
                // If this succeeds, the claim precedes that of any later cutover.
                lease.enter(Phase.BLOCKING);
            });
            long start = Clock.SYSTEM.nanos();
            try {
                lease.check();
                sides.source().blockWrites(true);
                sides.output().result("Blocked writes on the source.");
                // Another thread drains, so that a hung request cannot keep the source blocked.
                CompletableFuture<Void> drained = CompletableFuture.runAsync(
                        () -> {
                            drain.finish(block);
                            checkBlockSuffices();
                            if (users) {
                                new UserCopier(sides).copy();
                            }
                        },
                        thread);
                if (!Workers.await(drained, maxBlock.minusNanos(Clock.SYSTEM.nanos() - start))) {
                    throw new SyncException(
                            "The cutover did not finish within --max-block (" + maxBlock.toSeconds() + " s).");
                }
                Workers.join(drained);
                return start;
            } catch (RuntimeException e) {
                drain.cancel();
                reopen(block, lease);
                throw e;
            }
        }
    }

    private void reopen(SourceBlock block, Lease lease) {
        try {
            if (sides.workers().retry(block::reopen)) {
                sides.output().warn("The cutover failed, and the source accepts writes again.");
                lease.enter(Phase.FOLLOWING);
            }
        } catch (MongoException | SyncException e) {
            sides.output()
                    .warn("Cannot finish undoing the cutover: " + Failures.describe(e)
                            + " Run 'ostraka sync' to make sure that the source is open.");
        }
    }

    /** From the first attempt to record the decision, nothing here reopens the source. */
    private void complete(Lease lease) {
        try {
            Job job = sides.workers().retry(sides.store()::requireJob);
            if (job.phase() == Phase.BLOCKING) {
                sides.workers().retryStep(() -> lease.commit(reverse));
                sides.output().result("The target equals the source. Recorded the decision to cut over.");
            }
            if (job.phase().compareTo(Phase.OPENING) < 0) {
                sides.workers().retryStep(() -> swapRoles(job, lease));
                sides.workers().retryStep(() -> lease.enter(Phase.OPENING));
            }
            if (job.phase() != Phase.DONE) {
                sides.workers().retryStep(() -> {
                    lease.check();
                    sides.target().blockWrites(false);
                });
                sides.workers().retryStep(() -> lease.enter(Phase.DONE));
            }
        } catch (MongoException | SyncException e) {
            throw new SyncException(
                    Failures.describe(e) + " The source stays blocked. Repeat 'ostraka sync cutover' to finish.", e);
        }
    }

    /** Restores the target's expiry and capped limits, and prepares the source to follow. Idempotent. */
    private void swapRoles(Job job, Lease lease) {
        StateStore back = new StateStore(sides.source());
        back.clear(lease::check);
        if (reverse) {
            Scope scope = job.scope().reversed();
            BsonTimestamp start = sides.store().requireJob().reverseStart();
            sides.workers().forEach(scope.wanted(sides.target(), sides.source()).values(), each -> {
                lease.check();
                back.save(CollectionState.fresh(each, start).at(CollectionState.Stage.FOLLOW));
            });
            boolean blocked = Access.of(sides.source()).canWriteWhileBlocked();
            lease.check();
            back.create(Job.start(sides.target(), scope, blocked, start));
        }
        SchemaWriter schema = new SchemaWriter(sides.target(), lease::check);
        sides.workers()
                .forEach(
                        job.scope().wanted(sides.source(), sides.target()).values().stream()
                                .filter(each -> each.expires() || each.isCapped())
                                .toList(),
                        each -> schema.modify(schema.compare(each)));
    }
}
