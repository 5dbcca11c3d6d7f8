package io.ostraka.sharding.reshard;

import static io.ostraka.core.error.ErrorCode.DUPLICATE_KEY;
import static io.ostraka.core.error.ErrorCode.RESHARDING_CRITICAL_SECTION_TIMEOUT;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.QuotedValues;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.task.Task;
import io.ostraka.core.time.Signal;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.mover.CopyJobs;
import io.ostraka.sharding.mover.CopyTarget;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardReceiveRequest;
import io.ostraka.sharding.remote.ShardClients;
import io.ostraka.storage.StorageFailure;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One resharding on a recipient's primary: a stream from each donor, and the check for duplicate {@code _id}s. Thread-safe. */
@NullMarked
final class RecipientOperation implements ReshardStream.Owner {
    /** A document that moves between donors is briefly a duplicate. This bounds the {@code _id}s kept for rechecking. */
    private static final long MAX_SUSPECT_BYTES = 1 << 20;

    private static final int SUSPECT_OVERHEAD_BYTES = 80;

    private final CopyTarget target;
    private final ReshardReceiveRequest request;
    private final List<ReshardStream> streams = new ArrayList<>();
    private final BooleanSupplier switching;
    private final Task scanner;
    private final Signal signal = new Signal();
    private final ReentrantLock suspectsLock = new ReentrantLock();

    private final Set<BsonValue> suspects = new LinkedHashSet<>();
    private final RecipientProgress progress;
    private long suspectBytes;
    private boolean suspectsIncomplete;
    private volatile boolean scanned;
    private volatile @Nullable CommandException failure;
    private volatile boolean stopped;

    RecipientOperation(
            CopyJobs jobs,
            CopyTarget target,
            ShardClients peers,
            ReshardReceiveRequest request,
            ShardId self,
            SortedClone sorted,
            ToLongFunction<CollectionEntry> fileBytes,
            BooleanSupplier switching) {
        this.switching = switching;
        this.target = target;
        this.request = request;
        scanner = jobs.term().task("reshard " + request.plan().id() + " duplicates");
        for (int donor = 0; donor < request.donors().size(); donor++) {
            streams.add(new ReshardStream(jobs, target, peers, request, donor, self, sorted, this));
        }
        try (Snapshot snapshot = target.snapshots().open()) {
            Namespace copy = request.plan().hidden();
            progress = new RecipientProgress(
                    request,
                    streams,
                    sorted,
                    snapshot.catalog()
                            .find(copy)
                            .map(found -> snapshot.totals(found).bytes())
                            .orElse(0L),
                    () -> target.snapshots().catalog().find(copy).stream()
                            .mapToLong(fileBytes)
                            .sum(),
                    jobs.clock());
        }
    }

    ReshardReceiveRequest request() {
        return request;
    }

    /** Returns the fields for {@code $currentOp}, given this shard's verification if it has begun. */
    BsonDocument progress(Optional<StepMeter> verified) {
        boolean caughtUp = isRunning() && isCaughtUp();
        BsonDocument fields = progress.toBson(verified, caughtUp).append("caughtUp", BsonBoolean.valueOf(caughtUp));
        Optional.ofNullable(failure)
                .ifPresent(error -> fields.append(
                        "errmsg", new BsonString(QuotedValues.remove(String.valueOf(error.getMessage())))));
        return fields;
    }

    /** Starts the streams from their stored positions. */
    void start() {
        streams.forEach(ReshardStream::start);
        scanner.once(this::scanWhenCloned);
    }

    /** Cloning does not check for duplicates, while applying oplog entries does. */
    private void scanWhenCloned(Operation waiting) {
        var _ = waiting.await(signal, () -> streams.stream().allMatch(ReshardStream::isCloned), waiting.deadline());
        try (Snapshot snapshot = target.snapshots().open()) {
            CollectionEntry copy = snapshot.catalog().get(request.plan().hidden());
            byte[] previous = new byte[0];
            try (RecordCursor entries = snapshot.stored(copy).scanIndex(copy.idIndex())) {
                while (entries.next()) {
                    waiting.checkAlive();
                    byte[] key = entries.indexKey();
                    if (Arrays.equals(key, previous)) {
                        snapshot.document(copy, entries.id()).ifPresent(document -> suspect(document.get("_id")));
                    }
                    previous = key;
                }
            }
            scanned = !stopped;
        } catch (CommandException e) {
            failure = e;
        } catch (StorageFailure e) {
            failure = ReshardStream.unreadable(e);
        }
        signal.signalAll();
    }

    @Override
    public boolean isSwitching() {
        return switching.getAsBoolean();
    }

    @Override
    public void advanced(List<BsonValue> duplicates) {
        duplicates.forEach(this::suspect);
        signal.signalAll();
    }

    private void suspect(BsonValue id) {
        suspectsLock.lock();
        try {
            if (suspectsIncomplete || !suspects.add(id)) {
                return;
            }
            suspectBytes += sizeOf(id);
            if (suspectBytes > MAX_SUSPECT_BYTES) {
                recheckSuspects();
                suspectsIncomplete = suspectBytes > MAX_SUSPECT_BYTES / 2;
            }
        } finally {
            suspectsLock.unlock();
        }
    }

    private void recheckSuspects() {
        suspects.removeIf(id -> !streams.getFirst().isDuplicate(id));
        suspectBytes = suspects.stream().mapToLong(RecipientOperation::sizeOf).sum();
    }

    private static long sizeOf(BsonValue id) {
        return (long) new RawBuilder().put("", id).size() + SUSPECT_OVERHEAD_BYTES;
    }

    @Override
    public void failed(CommandException error) {
        failure = error;
        signal.signalAll();
    }

    boolean isRunning() {
        return !stopped && failure == null && streams.stream().allMatch(ReshardStream::isRunning);
    }

    void stop() {
        stopped = true;
        signal.signalAll();
        streams.forEach(ReshardStream::stop);
        scanner.stop();
    }

    /** Whether the clone and its scan for duplicates have finished, and the session records are copied if they are due. */
    boolean isCloned() {
        return scanned && streams.stream().noneMatch(ReshardStream::lacksSessions);
    }

    private boolean isCaughtUp() {
        return scanned && streams.stream().allMatch(ReshardStream::isCaughtUp);
    }

    boolean awaitCaughtUp(Deadline deadline, Operation operation) {
        return await(this::isCaughtUp, deadline, operation);
    }

    /** Waits for each donor's last write. Throws ReshardingCriticalSectionTimeout, or DuplicateKey. */
    void awaitDrained(Map<ShardId, Long> lastWrites, Deadline deadline, Operation operation) {
        if (!await(
                () -> scanned
                        && streams.stream()
                                .allMatch(stream ->
                                        stream.hasReached(lastWrites.getOrDefault(stream.donor(), Long.MAX_VALUE))),
                deadline,
                operation)) {
            throw RESHARDING_CRITICAL_SECTION_TIMEOUT.because(
                    "Resharding timed out in the critical section: a recipient had not applied all donor oplog entries");
        }
        suspectsLock.lock();
        try {
            recheckSuspects();
            if (!suspects.isEmpty()) {
                throw sameId(request.plan().namespace(), suspects.iterator().next());
            }
            if (suspectsIncomplete) {
                stopped = true; // The coordinator's next poll restarts this operation.
                throw RESHARDING_CRITICAL_SECTION_TIMEOUT.because(
                        "A recipient must scan for duplicate _id values again");
            }
        } finally {
            suspectsLock.unlock();
        }
    }

    private boolean await(BooleanSupplier condition, Deadline deadline, Operation operation) {
        boolean holds = operation.await(signal, () -> failure != null || condition.getAsBoolean(), deadline);
        CommandException error = failure;
        if (error != null) {
            throw error;
        }
        return holds;
    }

    static CommandException sameId(Namespace namespace, BsonValue id) {
        return DUPLICATE_KEY.because(
                "Resharding '%s' would place two documents with the same _id on one shard: %s. Give one of them a different _id.",
                namespace, new BsonDocument("_id", id));
    }
}
