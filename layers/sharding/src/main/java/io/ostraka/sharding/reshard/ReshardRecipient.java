package io.ostraka.sharding.reshard;

import static io.ostraka.core.error.ErrorCode.RESHARDING_CRITICAL_SECTION_TIMEOUT;
import static io.ostraka.core.error.ErrorCode.RESHARD_COLLECTION_ABORTED;

import io.ostraka.command.request.cluster.RoutingRequests.GetShardsRequest;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.mover.MoverParts;
import io.ostraka.sharding.protocol.Replies.ReshardingIsOpenReply;
import io.ostraka.sharding.protocol.ReshardingReplies.ReceiveReply;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardReceiveRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardingIsOpenRequest;
import io.ostraka.sharding.remote.ShardClients;
import io.ostraka.sharding.shard.ReshardRows;
import io.ostraka.sharding.shard.ShardIdentity;
import io.ostraka.sharding.shard.StoredRows;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** A shard's role as a resharding recipient. */
final class ReshardRecipient implements AutoCloseable {
    /** How long a poll waits for the streams to catch up. */
    private static final long POLL_MILLIS = 1_000;
    /** The timeout for {@link #beginning}. */
    private static final long BEGINNING_NANOS = 30_000_000_000L;

    private final MoverParts parts;
    private final Supplier<Optional<ShardIdentity>> identity;
    private final Map<UUID, RecipientOperation> copies = new ConcurrentHashMap<>();
    /** Serializes the start and the cleanup of operations. */
    private final ReentrantLock beginning = new ReentrantLock();

    ReshardRecipient(MoverParts parts, Supplier<Optional<ShardIdentity>> identity) {
        this.parts = parts;
        this.identity = identity;
    }

    ShardId self() {
        return identity.get().orElseThrow().shard();
    }

    private static Optional<BsonDocument> row(Snapshot snapshot, UUID id) {
        return StoredRows.get(snapshot, ReshardRows.RECIPIENTS, new BsonBinary(id));
    }

    /** Starts or resumes the copy if it is not running, and waits briefly for it to catch up. */
    ReceiveReply receive(ReshardReceiveRequest request, Operation operation) {
        RecipientOperation copy = copies.get(request.plan().id());
        if (copy == null || !copy.isRunning()) {
            copy = begin(request, operation);
        }
        boolean caughtUp = copy.awaitCaughtUp(Deadline.in(parts.clock(), POLL_MILLIS), operation);
        return new ReceiveReply(copy.isCloned(), caughtUp);
    }

    private Totals totals(ReshardPlan plan) {
        try (Snapshot snapshot = parts.snapshots().open()) {
            return snapshot.totals(snapshot.catalog().get(plan.hidden()));
        }
    }

    /** Returns an operation's progress; empty if it is not running here. */
    BsonDocument progress(UUID plan) {
        return Optional.ofNullable(copies.get(plan))
                .map(RecipientOperation::progress)
                .orElseGet(BsonDocument::new);
    }

    /** For {@code $currentOp}. */
    List<BsonDocument> shown() {
        return copies.values().stream()
                .map(copy -> {
                    BsonDocument row = copy.request()
                            .plan()
                            .shown("ReshardingRecipientService", parts.clock().wallMillis());
                    row.putAll(copy.progress());
                    return row;
                })
                .toList();
    }

    private RecipientOperation begin(ReshardReceiveRequest request, Operation operation) {
        ReshardPlan plan = request.plan();
        operation.awaitLock(beginning, BEGINNING_NANOS);
        try {
            RecipientOperation other = copies.get(plan.id());
            if (other != null && other.isRunning()) {
                return other;
            }
            // A request that was on its way for long must not begin what has ended.
            if (!ReshardingIsOpenReply.parse(parts.config(new ReshardingIsOpenRequest(plan).toBson()))
                    .open()) {
                throw RESHARD_COLLECTION_ABORTED.because("The resharding of '%s' has ended", plan.namespace());
            }
            if (other != null) {
                other.stop();
            }
            if (!plan.isRevert()) {
                createCopy(request, operation);
            }
            RecipientOperation copy = new RecipientOperation(parts, peers(), request, self());
            copy.start();
            copies.put(plan.id(), copy);
            return copy;
        } finally {
            beginning.unlock();
        }
    }

    /** The shards at the addresses the config servers know. */
    ShardClients peers() {
        Map<ShardId, String> hosts = new ConcurrentHashMap<>();
        for (BsonValue shard : parts.config(new GetShardsRequest().toBson()).getArray("shards")) {
            ShardRow row = ShardRow.of(shard.asDocument());
            hosts.put(row.id(), row.connectionString());
        }
        return new ShardClients(parts.client(), shard -> hosts.getOrDefault(shard, ""));
    }

    private void createCopy(ReshardReceiveRequest request, Operation operation) {
        ReshardPlan plan = request.plan();
        Optional<CollectionEntry> left = parts.snapshots()
                .catalog()
                .find(plan.hidden())
                .filter(entry -> !entry.uuid().equals(plan.newUuid()));
        if (left.isPresent()) {
            boolean unused = parts.collections().drop(plan.hidden(), operation);
        }
        boolean unused = parts.collections().create(plan.hidden(), definition(request), operation);
        parts.atomicWrite().run(List.of(ReshardRows.RECIPIENTS), List.of(), operation, evaluation -> {
            if (row(evaluation.snapshot(), plan.id()).isEmpty()) {
                evaluation.put(ReshardRows.RECIPIENTS, ReshardRows.recipient(plan));
            }
            return null;
        });
    }

    /** Waits for each donor's last write, and returns the copy's checksum. Throws ReshardingCriticalSectionTimeout. */
    BsonDocument drain(UUID id, Map<ShardId, Long> at, long millis, Operation operation) {
        RecipientOperation copy = copies.get(id);
        if (copy == null) {
            throw RESHARDING_CRITICAL_SECTION_TIMEOUT.because(
                    "Resharding operation %s is not running on this shard", id);
        }
        copy.awaitDrained(at, Deadline.in(parts.clock(), millis), operation);
        return totals(copy.request().plan()).all().putInto(new BsonDocument());
    }

    /** Stops the streams and deletes their state, and the copy too unless it is {@code committed}. */
    void forget(ReshardPlan plan, boolean committed, Operation operation) {
        operation.awaitLock(beginning, BEGINNING_NANOS);
        try {
            RecipientOperation copy = copies.remove(plan.id());
            if (copy != null) {
                copy.stop();
            }
            boolean isHere = parts.snapshots()
                    .catalog()
                    .find(plan.hidden())
                    .filter(entry -> entry.uuid().equals(plan.newUuid()))
                    .isPresent();
            if (committed && isHere) {
                throw RESHARDING_CRITICAL_SECTION_TIMEOUT.because(
                        "The resharded collection has not replaced the original yet");
            }
            if (isHere) {
                boolean unused = parts.collections().drop(plan.hidden(), operation);
            }
            for (CollectionEntry entry : parts.snapshots().catalog().ofDatabase("config")) {
                if (ReshardRows.isProgress(entry.namespace(), plan.id())) {
                    boolean unused = parts.collections().drop(entry.namespace(), operation);
                }
            }
            parts.atomicWrite().run(List.of(ReshardRows.RECIPIENTS), List.of(), operation, evaluation -> {
                boolean gone = evaluation.delete(ReshardRows.RECIPIENTS, new BsonBinary(plan.id()));
                return gone;
            });
        } finally {
            beginning.unlock();
        }
    }

    @Override
    public void close() {
        copies.values().forEach(RecipientOperation::stop);
    }

    static CollectionWriter.Definition definition(ReshardReceiveRequest request) {
        return new CollectionWriter.Definition(
                Optional.of(request.plan().newUuid()),
                request.options(),
                request.indexDefinitions(),
                Optional.of(request.plan().ownershipOfCopy()));
    }
}
