package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.error.MessageJson;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.mover.CopyJobs;
import io.ostraka.sharding.protocol.VerificationRequests;
import io.ostraka.sharding.protocol.VerificationRequests.Digest;
import io.ostraka.sharding.protocol.VerificationRequests.DigestRequest;
import io.ostraka.sharding.protocol.VerificationRequests.VerifyReply;
import io.ostraka.sharding.shard.RangeDeleter;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A shard's part in verifying one resharding. It reads the stored documents once and reports how they differ from the running
 * checksums. Later writes change both alike, so the corrected checksums describe the contents in the critical section. Thread-safe.
 */
@NullMarked
final class CopyVerifier implements AutoCloseable {
    /** The coordinator checks for an abort between requests. */
    private static final long REQUEST_MILLIS = 1_000;

    private static final int MAX_ID_CHARS = 200;

    private final CopyJobs jobs;
    private final Snapshots snapshots;
    private final RangeDeleter deleter;
    private final ReshardPlan plan;
    private final StepMeter scanned;
    private final ReentrantLock lock = new ReentrantLock();
    private @Nullable CopySnapshot scanning;
    private @Nullable CopySnapshot pinned;
    private DocumentSum correction = DocumentSum.NONE;
    private boolean done;
    private volatile boolean closed;

    CopyVerifier(CopyJobs jobs, Snapshots snapshots, RangeDeleter deleter, ReshardPlan plan) {
        this.jobs = jobs;
        this.snapshots = snapshots;
        this.deleter = deleter;
        this.plan = plan;
        scanned = new StepMeter(jobs.clock());
    }

    StepMeter scanned() {
        return scanned;
    }

    VerifyReply verify(Operation operation) {
        if (plan.reversal().isPresent() && !deleteOrphans()) {
            operation.sleep(Duration.ofMillis(REQUEST_MILLIS));
            return new VerifyReply(false, DocumentSum.NONE);
        }
        return locked(() -> {
            if (!done) {
                scan(operation);
            }
            return new VerifyReply(done, correction);
        });
    }

    /** A revert would own the orphaned documents of a retained layout. Returns whether no deletion is left to wait for. */
    private boolean deleteOrphans() {
        if (deleter.finish(plan.namespace()) > 0) {
            return false;
        }
        try (Snapshot view = snapshots.open()) {
            // Without a shard key index, only the scan can tell whether there are orphans.
            return view.catalog().find(plan.uuid()).map(view::hasNoOrphans).orElse(true)
                    || RangeDeleter.trackedRanges(view, plan.uuid()).findAny().isEmpty();
        }
    }

    private void scan(Operation operation) {
        if (scanning == null) {
            scanning = new CopySnapshot(snapshots.open(), plan);
            scanned.start();
            correction = scanning.recordedDifference().negated();
        }
        CopySnapshot snapshot = scanning;
        boolean resumable = false;
        try {
            advance(snapshot, Deadline.in(jobs.clock(), REQUEST_MILLIS), operation, (document, ofCopy) -> {
                DocumentSum sum = DocumentSum.of(document);
                scanned.add(1, document.size());
                correction = ofCopy ? correction.minus(sum) : correction.plus(sum);
            });
            done = snapshot.isScanned();
            resumable = !done;
        } finally {
            if (!resumable) {
                snapshot.close();
                scanning = null;
            }
        }
    }

    /** Retains the current snapshot for {@link #digest}. */
    BsonDocument pin() {
        return locked(() -> {
            Optional.ofNullable(pinned).ifPresent(CopySnapshot::close);
            pinned = new CopySnapshot(snapshots.open(), plan);
            return new BsonDocument();
        });
    }

    Collection<Digest> digest(DigestRequest request, Operation operation) {
        return locked(() -> {
            CopySnapshot snapshot = Optional.ofNullable(pinned).orElseThrow(CopyVerifier::snapshotLost);
            Map<Long, Digest> digests = new TreeMap<>();
            snapshot.rewind();
            advance(snapshot, Deadline.never(jobs.clock()), operation, (document, ofCopy) -> {
                RawDocument id =
                        new RawBuilder(64).value("_id", document.find("_id")).build();
                long hash = DocumentSum.of(id).hashes();
                if (request.buckets().contains(lowestBits(hash, request.bits()))) {
                    long group = request.byId()
                            ? hash
                            : lowestBits(hash, request.bits() + VerificationRequests.BITS_PER_ROUND);
                    DocumentSum sum = DocumentSum.of(document);
                    digests.merge(
                            group,
                            new Digest(
                                    request.byId() ? abbreviated(id) : new BsonInt64(group),
                                    ofCopy ? DocumentSum.NONE : sum,
                                    ofCopy ? sum : DocumentSum.NONE),
                            Digest::plus);
                }
            });
            return digests.values();
        });
    }

    static CommandException snapshotLost() {
        return ErrorCode.OPERATION_FAILED.because("a shard's primary changed during the comparison");
    }

    private static long lowestBits(long hash, int bits) {
        return hash & ((1L << bits) - 1);
    }

    private static BsonValue abbreviated(RawDocument id) {
        String json = MessageJson.of(id.toBson());
        return json.length() <= MAX_ID_CHARS ? id.get("_id") : new BsonString(json.substring(0, MAX_ID_CHARS) + "...");
    }

    private void advance(CopySnapshot snapshot, Deadline until, Operation operation, CopySnapshot.Visitor visitor) {
        while (!snapshot.isScanned() && !until.hasPassed()) {
            checkOpen();
            operation.checkAlive();
            long began = jobs.clock().nanos();
            snapshot.step(visitor);
            jobs.background().pace(began, operation);
        }
    }

    private <T> T locked(Supplier<T> action) {
        lock.lock();
        try {
            checkOpen();
            return action.get();
        } finally {
            lock.unlock();
        }
    }

    private void checkOpen() {
        jobs.term().operation().checkAlive();
        if (closed) {
            throw ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because(
                    "The verification of '%s' was stopped", plan.namespace());
        }
    }

    @Override
    public void close() {
        closed = true;
        lock.lock();
        try {
            Stream.of(scanning, pinned).filter(Objects::nonNull).forEach(CopySnapshot::close);
            scanning = null;
            pinned = null;
        } finally {
            lock.unlock();
        }
    }
}
