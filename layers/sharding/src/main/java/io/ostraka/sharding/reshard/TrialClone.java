package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.migration.ReshardWriter;
import io.ostraka.node.view.Snapshots;
import io.ostraka.sharding.mover.CopyJobs;
import io.ostraka.sharding.mover.CopyTarget;
import io.ostraka.sharding.protocol.CopyReplies.CloneBatch;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardReceiveRequest;
import io.ostraka.sharding.protocol.TrialRequests.TrialBatchRequest;
import io.ostraka.sharding.protocol.TrialRequests.TrialReply;
import io.ostraka.sharding.remote.ShardClients;
import io.ostraka.sharding.reshard.SortedClone.Collected;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;

/** Measures a recipient's rates for a dry run, with the real donors, documents, indexes and throttling. Single use. */
@NullMarked
final class TrialClone {
    private static final String PREFIX = "system.resharding.trial.";

    /** The trial repeats in rounds for this long, because the first ones run code that is not compiled yet. */
    private static final long DURATION_MILLIS = 8_000;

    /** The limit of each step of a round. */
    private static final long STEP_MILLIS = 1_500;

    private static final long ROUND_BYTES = 48 << 20;

    /** Makes a round sort on disk, as a large collection does. */
    private static final long SORT_BYTES = 4 << 20;

    private final CopyJobs jobs;
    private final CollectionWriter collections;
    private final CopyTarget target;
    private final SortSpace sortSpace;
    private final ShardClients peers;
    private final ReshardReceiveRequest request;
    private final ShardId self;
    private final Namespace copy;

    /** The position of each donor, from which the next round continues. */
    private final Map<Integer, BsonBinary> positions = new ConcurrentHashMap<>();

    private final Set<Integer> exhausted = ConcurrentHashMap.newKeySet();

    TrialClone(
            CopyJobs jobs,
            CollectionWriter collections,
            CopyTarget target,
            SortSpace sortSpace,
            ShardClients peers,
            ReshardReceiveRequest request,
            ShardId self,
            UUID id) {
        this.jobs = jobs;
        this.collections = collections;
        this.target = target;
        this.sortSpace = new SortSpace(sortSpace.spill(), SORT_BYTES);
        this.peers = peers;
        this.request = request;
        this.self = self;
        copy = new Namespace(request.plan().namespace().database(), PREFIX + id);
    }

    /** Returns the collections of trials, which are leftovers on a new primary. */
    static List<Namespace> collections(Snapshots snapshots) {
        return snapshots.catalog().all().stream()
                .map(CollectionEntry::namespace)
                .filter(name -> name.collection().startsWith(PREFIX))
                .toList();
    }

    static void drop(CopyJobs jobs, CollectionWriter collections, Namespace trial) {
        var _ = collections
                .fromMigrate()
                .drop(trial, jobs.term().operation().task("drop", Deadline.never(jobs.clock())));
    }

    /** Returns the median rates of the later half of the rounds. */
    TrialReply run(Operation operation) {
        Deadline end = Deadline.in(
                jobs.clock(), Math.min(DURATION_MILLIS, operation.deadline().nanosLeft() / 2_000_000));
        List<TrialReply> rounds = new ArrayList<>();
        do {
            round(operation).ifPresent(rounds::add);
        } while (!end.hasPassed() && exhausted.size() < request.donors().size());
        // The round that reaches the end of the collection is shorter than the others.
        List<TrialReply> later = rounds.subList(
                Math.max(0, rounds.size() - 1) / 2, rounds.size() - (rounds.size() > 1 && !end.hasPassed() ? 1 : 0));
        return new TrialReply(
                median(later, TrialReply::bytesPerSecond), median(later, TrialReply::verifiedBytesPerSecond));
    }

    private static long median(List<TrialReply> rounds, ToLongFunction<TrialReply> rate) {
        return rounds.isEmpty() ? 0 : rounds.stream().mapToLong(rate).sorted().toArray()[rounds.size() / 2];
    }

    /** Returns nothing if no document arrived. */
    private Optional<TrialReply> round(Operation operation) {
        int donors = request.donors().size();
        try {
            var _ = collections.fromMigrate().create(copy, ReshardRecipient.definition(request), operation);
            try (SortedClone sorted = new SortedClone(
                    jobs,
                    target,
                    copy,
                    Optional.empty(),
                    donors,
                    SortedClone.isUseful(target, request, copy),
                    sortSpace)) {
                boolean sorts = sorted.isSorting();
                Fetch fetch = new Fetch(sorts ? Optional.of(sorted) : Optional.empty());
                var _ = operation.await(CompletableFuture.allOf(IntStream.range(0, donors)
                        .mapToObj(donor -> Async.run("trial-clone", () -> fetch.from(donor)))
                        .toArray(CompletableFuture<?>[]::new)));
                if (fetch.bytes.get() == 0) {
                    return Optional.empty();
                }
                double secondsPerByte =
                        (double) (jobs.clock().nanos() - fetch.firstNanos.get()) / 1e9 / (double) fetch.bytes.get();
                if (sorts) {
                    sorted.write(Deadline.in(jobs.clock(), STEP_MILLIS), operation);
                    secondsPerByte += secondsPerByte(sorted.written());
                }
                return Optional.of(new TrialReply(rate(secondsPerByte), rate(secondsPerByte(verify(operation)))));
            }
        } finally {
            drop(jobs, collections, copy);
        }
    }

    private static double secondsPerByte(StepMeter step) {
        return step.seconds() / (double) Math.max(1, step.bytes());
    }

    private static long rate(double secondsPerByte) {
        return (long) Math.ceil(1 / Math.max(secondsPerByte, 1e-12));
    }

    /** Reads the copy as the verification does. */
    private StepMeter verify(Operation operation) {
        StepMeter scanned = new StepMeter(jobs.clock());
        Deadline end = Deadline.in(jobs.clock(), STEP_MILLIS);
        scanned.start();
        try (CopySnapshot snapshot = CopySnapshot.ofCopy(target.snapshots().open(), request.plan())) {
            while (!snapshot.isScanned() && !end.hasPassed()) {
                long began = jobs.clock().nanos();
                snapshot.step(
                        (document, _) -> scanned.add(1, DocumentSum.of(document).bytes()));
                jobs.background().pace(began, operation);
            }
        }
        return scanned;
    }

    /** One round's batches, which are sorted or written at once. */
    private final class Fetch {
        final Optional<SortedClone> sorted;
        final Deadline end = Deadline.in(jobs.clock(), STEP_MILLIS);
        final AtomicLong bytes = new AtomicLong();
        /** When the first batch with documents was requested. Skipping those of other recipients says nothing about the rate. */
        final AtomicLong firstNanos = new AtomicLong(Long.MAX_VALUE);

        Fetch(Optional<SortedClone> sorted) {
            this.sorted = sorted;
        }

        void from(int donor) {
            ReshardWriter writer = target.documents()
                    .resharding(new ReshardWriter.Stream(
                            copy, Optional.empty(), donor, request.donors().size(), Optional.empty()));
            while (!exhausted.contains(donor) && !end.hasPassed() && bytes.get() < ROUND_BYTES) {
                long began = jobs.clock().nanos();
                Operation operation = jobs.operation("reshardCollection").unhurried();
                CloneBatch batch = next(donor, operation);
                long fetched = jobs.clock().nanos();
                if (!batch.documents().isEmpty()) {
                    sorted.ifPresentOrElse(
                            clone -> clone.add(donor, batch.documents(), new Collected(Optional.empty(), false)),
                            () -> {
                                var _ = writer.insertCloned(batch.documents(), RawDocument.EMPTY, operation);
                            });
                    firstNanos.accumulateAndGet(began, Math::min);
                    bytes.addAndGet(batch.bytes());
                }
                jobs.background().pace(fetched);
            }
            sorted.ifPresent(clone -> clone.add(donor, List.of(), new Collected(Optional.empty(), true)));
        }

        private CloneBatch next(int donor, Operation operation) {
            CloneBatch batch = CloneBatch.parse(peers.call(
                    request.donors().get(donor).shard(),
                    "admin",
                    RawDocument.of(
                            new TrialBatchRequest(request.plan(), self, Optional.ofNullable(positions.get(donor)))
                                    .toBson()),
                    operation));
            batch.after().ifPresent(position -> positions.put(donor, position));
            if (batch.done()) {
                exhausted.add(donor);
            }
            return batch;
        }
    }
}
