package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.migration.MigrationWriter;
import io.ostraka.node.migration.ReshardWriter;
import io.ostraka.node.view.Snapshots;
import io.ostraka.sharding.mover.CopyJobs;
import io.ostraka.sharding.protocol.CopyReplies.CloneBatch;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardReceiveRequest;
import io.ostraka.sharding.protocol.TrialRequests.TrialBatchRequest;
import io.ostraka.sharding.protocol.TrialRequests.TrialReply;
import io.ostraka.sharding.remote.ShardClients;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;

/** Measures a recipient's cloning rate for a dry run, with the real donors, documents, indexes and throttling. Single use. */
@NullMarked
final class TrialClone {
    private static final String PREFIX = "system.resharding.trial.";
    private static final long DURATION_MILLIS = 3_000;
    private static final long MAX_BYTES = 64 << 20;

    private final CopyJobs jobs;
    private final CollectionWriter collections;
    private final MigrationWriter documents;
    private final ShardClients peers;
    private final ReshardReceiveRequest request;
    private final ShardId self;
    private final Namespace target;
    private final AtomicLong bytes = new AtomicLong();
    /** When the first batch with documents was requested. Skipping those of other recipients says nothing about the rate. */
    private final AtomicLong firstNanos = new AtomicLong(Long.MAX_VALUE);

    TrialClone(
            CopyJobs jobs,
            CollectionWriter collections,
            MigrationWriter documents,
            ShardClients peers,
            ReshardReceiveRequest request,
            ShardId self,
            UUID id) {
        this.jobs = jobs;
        this.collections = collections;
        this.documents = documents;
        this.peers = peers;
        this.request = request;
        this.self = self;
        target = new Namespace(request.plan().namespace().database(), PREFIX + id);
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

    TrialReply run(Operation operation) {
        try {
            var _ = collections.fromMigrate().create(target, ReshardRecipient.definition(request), operation);
            Deadline end = Deadline.in(jobs.clock(), DURATION_MILLIS);
            var _ = operation.await(CompletableFuture.allOf(IntStream.range(
                            0, request.donors().size())
                    .mapToObj(donor -> Async.run("trial-clone", () -> cloneFrom(donor, end)))
                    .toArray(CompletableFuture<?>[]::new)));
            return new TrialReply(
                    bytes.get() == 0
                            ? 0
                            : (long) Math.ceil(1e9
                                    * (double) bytes.get()
                                    / (double) Math.max(1, jobs.clock().nanos() - firstNanos.get())));
        } finally {
            drop(jobs, collections, target);
        }
    }

    private void cloneFrom(int donor, Deadline end) {
        ReshardWriter writer = documents.resharding(new ReshardWriter.Stream(
                target, Optional.empty(), donor, request.donors().size(), Optional.empty()));
        Optional<BsonBinary> after = Optional.empty();
        while (!end.hasPassed() && bytes.get() < MAX_BYTES) {
            long began = jobs.clock().nanos();
            Operation operation = jobs.operation("reshardCollection").unhurried();
            CloneBatch batch = CloneBatch.parse(peers.call(
                    request.donors().get(donor).shard(),
                    "admin",
                    RawDocument.of(new TrialBatchRequest(request.plan(), self, after).toBson()),
                    operation));
            long fetched = jobs.clock().nanos();
            if (!batch.documents().isEmpty()) {
                var _ = writer.insertCloned(batch.documents(), RawDocument.EMPTY, operation);
                firstNanos.accumulateAndGet(began, Math::min);
                bytes.addAndGet(batch.bytes());
            }
            if (batch.done()) {
                return;
            }
            after = batch.after();
            jobs.background().pace(fetched);
        }
    }
}
