package io.ostraka.sharding.reshard;

import static io.ostraka.core.error.ErrorCode.DUPLICATE_KEY;
import static io.ostraka.core.error.ErrorCode.RESHARDING_CRITICAL_SECTION_TIMEOUT;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Bell;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.View;
import io.ostraka.sharding.mover.CopyEstimate;
import io.ostraka.sharding.mover.MoverParts;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardReceiveRequest;
import io.ostraka.sharding.remote.ShardClients;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Rows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.ToLongFunction;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * One resharding on one of its recipients while it leads: a stream from each donor, and a list of {@code _id}s that
 * two documents have or had. Safe for many threads.
 */
final class ReshardReceipt implements ReshardStream.Owner {
    /** {@code _id}s of two documents that are kept in mind; more are too many to be passing ones. */
    private static final int SHARED_MAX = 10_000;

    private final MoverParts parts;
    private final ReshardReceiveRequest request;
    private final List<ReshardStream> streams = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final Bell bell = new Bell();
    private final Set<BsonValue> shared = ConcurrentHashMap.newKeySet();
    /** Held while rows are applied: two streams at the same time would not see each other's {@code _id}s. */
    private final ReentrantLock applying = new ReentrantLock();

    private final CompletableFuture<Void> looked = new CompletableFuture<>();
    private volatile CommandException failure;
    private volatile boolean stopped;
    private final long began;

    ReshardReceipt(MoverParts parts, ShardClients peers, ReshardReceiveRequest request, ShardId self) {
        this.parts = parts;
        this.request = request;
        this.began = parts.clock().nanos();
        for (int place = 0; place < request.donors().size(); place++) {
            streams.add(new ReshardStream(parts, peers, request, place, self, this));
        }
    }

    ReshardReceiveRequest request() {
        return request;
    }

    List<ReshardStream> streams() {
        return streams;
    }

    private long sum(ToLongFunction<CopyCounts> count) {
        return streams.stream().map(ReshardStream::counts).mapToLong(count).sum();
    }

    /** For {@code $currentOp}; what another leader has copied is not counted. */
    BsonDocument shown() {
        boolean cloned = streams.stream().allMatch(ReshardStream::isCloned);
        double seconds = (parts.clock().nanos() - began) / 1e9;
        long bytes = sum(CopyCounts::bytes);
        long left = cloned ? 0 : Math.max(0, request.bytes() - bytes);
        long remaining = CopyEstimate.secondsLeft(bytes, left, seconds);
        return new BsonDocument("recipientState", new BsonString(cloned ? "applying" : "cloning"))
                .append("remainingOperationTimeEstimatedSecs", new BsonInt64(remaining))
                .append("approxDocumentsToCopy", new BsonInt64(request.documents()))
                .append("documentsCopied", new BsonInt64(sum(CopyCounts::documents)))
                .append("approxBytesToCopy", new BsonInt64(request.bytes()))
                .append("bytesCopied", new BsonInt64(bytes))
                .append("insertsApplied", new BsonInt64(sum(CopyCounts::inserts)))
                .append("updatesApplied", new BsonInt64(sum(CopyCounts::updates)))
                .append("deletesApplied", new BsonInt64(sum(CopyCounts::deletes)));
    }

    /** Begins, or goes on where another leader was. */
    void start() {
        streams.forEach(stream -> threads.add(Thread.ofVirtual()
                .name("reshard " + request.plan().id() + " from " + stream.donor())
                .start(stream)));
        threads.add(Thread.ofVirtual()
                .name("reshard " + request.plan().id() + " looks for equal ids")
                .start(this::look));
    }

    /**
     * Finds the {@code _id}s that occur twice once cloning has finished. Cloning does not check for them, while applying oplog
     * entries does.
     */
    private void look() {
        Operation looking = Operation.ofProcess("reshardCollection", "admin", Deadline.never(parts.clock()));
        boolean cloned = looking.await(
                bell, () -> stopped || streams.stream().allMatch(ReshardStream::isCloned), looking.deadline());
        if (cloned && !stopped) {
            findShared();
        }
        boolean unused = looked.complete(null);
        bell.ring();
    }

    private void findShared() {
        try (View view = parts.views().open()) {
            CollectionEntry entry = view.catalog().get(request.plan().hidden());
            byte[] before = new byte[0];
            try (Rows rows = view.entries(entry.idIndex())) {
                for (boolean on = rows.first(); on && !stopped; on = rows.next()) {
                    byte[] key = IndexStore.keyString(rows.key());
                    if (Arrays.equals(key, before)) {
                        view.document(entry, IndexStore.recordId(rows.key()))
                                .map(document -> document.get("_id"))
                                .ifPresent(id -> moved(List.of(id)));
                    }
                    before = key;
                }
            }
        } catch (CommandException e) {
            failed(e);
        }
    }

    @Override
    public Lock applying() {
        return applying;
    }

    @Override
    public void moved(List<BsonValue> ids) {
        if (!ids.isEmpty()) {
            shared.addAll(ids);
            if (shared.size() > SHARED_MAX) {
                checkShared(SHARED_MAX);
            }
        }
        bell.ring();
    }

    @Override
    public void failed(CommandException why) {
        failure = why;
        bell.ring();
    }

    boolean isRunning() {
        return streams.stream().noneMatch(ReshardStream::isEnded);
    }

    void stop() {
        stopped = true;
        bell.ring();
        streams.forEach(ReshardStream::stop);
        for (Thread thread : threads) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void checkFailure() {
        CommandException why = failure;
        if (why != null) {
            throw why;
        }
    }

    /** Waits until all but a few rows are here. @return whether they are */
    boolean awaitCaughtUp(Deadline deadline, Operation operation) {
        boolean is = operation.await(
                bell,
                () -> failure != null || looked.isDone() && streams.stream().allMatch(ReshardStream::isCaughtUp),
                deadline);
        checkFailure();
        return is;
    }

    /**
     * Waits until everything is here up to the times at which writers were blocked.
     *
     * @throws CommandException 342 if that takes too long; 11000 if two documents have one {@code _id}
     */
    void awaitDrained(Map<ShardId, Long> at, Deadline deadline, Operation operation) {
        boolean is = operation.await(
                bell,
                () -> failure != null
                        || streams.stream()
                                .allMatch(stream -> stream.upTo() >= at.getOrDefault(stream.donor(), Long.MAX_VALUE)),
                deadline);
        checkFailure();
        if (!is || !looked.isDone()) {
            throw RESHARDING_CRITICAL_SECTION_TIMEOUT.because(
                    "Resharding timed out in the critical section: a recipient had not applied all donor oplog entries");
        }
        checkShared(0);
    }

    /** Fails if more {@code _id}s than that are here twice, once those that only passed from one donor to another are left out. */
    private void checkShared(int most) {
        ReshardStream any = streams.getFirst();
        boolean unused = shared.removeIf(id -> !any.isShared(id));
        if (shared.size() > most) {
            throw sameId(request.plan().namespace(), shared.iterator().next());
        }
    }

    /** What keeps a collection from being resharded until a client has changed it. */
    static CommandException sameId(Namespace namespace, BsonValue id) {
        return DUPLICATE_KEY.because(
                "Resharding '%s' would place two documents with the same _id on one shard: %s. Give one "
                        + "of them a different _id.",
                namespace, new BsonDocument("_id", id).toJson());
    }
}
