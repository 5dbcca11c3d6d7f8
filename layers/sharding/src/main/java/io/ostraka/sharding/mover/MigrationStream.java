package io.ostraka.sharding.mover;

import static io.ostraka.sharding.state.StateCollection.MIGRATION_RECIPIENTS;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.ShardKeyIndex;
import io.ostraka.node.migration.CopiedChange;
import io.ostraka.node.migration.MigrationWriter;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.protocol.CopyReplies.CatchUpBatch;
import io.ostraka.sharding.protocol.CopyReplies.CloneBatch;
import io.ostraka.sharding.protocol.MigrationRequests.MovePageRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MoveRowsRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MoveSessionsRequest;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveFailedRequest;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveRequest;
import io.ostraka.sharding.state.CopyPosition;
import io.ostraka.sharding.state.MigratedRange;
import io.ostraka.sharding.state.MigrationRecipientDocument;
import io.ostraka.sharding.state.MigrationRecipientState;
import io.ostraka.sharding.stats.ShardCount;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies one migration's range to its recipient: clones the documents, then applies oplog entries until it is stopped. The position
 * is stored with or after its batch. Cloning a batch again is harmless.
 */
@NullMarked
final class MigrationStream extends CopyStream {
    private static final Logger LOG = LoggerFactory.getLogger(MigrationRecipient.class);
    private static final int MAX_FAILURES = 5;

    /** Storing the position stalls the pipeline. A restarted job clones up to this many batches again. */
    private static final int BATCHES_PER_POSITION = 16;

    private final CopyJobs jobs;
    private final CopyPeers peers;
    private final CopyTarget target;
    private final AtomicWrite atomicWrite;
    private final SessionMarkers markers;
    private final MovePlan plan;
    private final String donor;
    private final ShardKey key;
    private final MigratedRange migration;

    /** The state document after the last committed batch. The stored one can have an earlier position. */
    private MigrationRecipientDocument state;

    /** The documents that this shard holds of the range. */
    private DocumentSum documents = DocumentSum.NONE;

    /** A batch that is committing while the next one is evaluated, and the position after it. */
    private record InFlight(MigrationWriter.Pending batch, MigrationRecipientDocument state) {}

    private Optional<InFlight> inFlight = Optional.empty();
    private final CloneBuffer buffer;

    /** The position after the buffered documents. */
    private Optional<CopyPosition> buffered = Optional.empty();

    private int batchesSinceStored;
    private volatile boolean reachesDonor;

    /** By this time, the running request would have failed if the donor did not reply to heartbeats. */
    private volatile Optional<Deadline> requestFailsBy = Optional.empty();

    /** When the state became DRAINED, or -1. */
    private volatile long drainedNanos = -1;

    /** Creates a stream that resumes from {@code state}, and pulls from the member that sent the request. */
    MigrationStream(
            CopyJobs jobs,
            CopyPeers peers,
            CopyTarget target,
            AtomicWrite atomicWrite,
            ReceiveRequest request,
            SessionMarkers markers,
            MigrationRecipientDocument state) {
        super(jobs, target, "receive " + state.id(), Optional.empty(), MAX_FAILURES);
        this.jobs = jobs;
        this.peers = peers;
        this.target = target;
        this.atomicWrite = atomicWrite;
        this.markers = markers;
        plan = request.plan();
        donor = request.from();
        key = request.key();
        this.state = state;
        migration = state.migration();
        buffer = new CloneBuffer(
                key,
                1
                        + (int) request.indexDefinitions().stream()
                                .filter(index -> !index.isId())
                                .count());
    }

    boolean isCopying(UUID collection) {
        return isRunning() && migration.isOf(collection);
    }

    /** Counts the documents that an earlier stream of this migration has written. Call it before {@link #start}. */
    void countStoredDocuments() {
        try (Snapshot snapshot = target.snapshots().open()) {
            CollectionEntry entry = snapshot.catalog().get(migration.namespace());
            ShardKeyIndex index = snapshot.stored(entry)
                    .byShardKey(key)
                    .orElseThrow(() -> ErrorCode.INVALID_OPTIONS.because(
                            "'%s' has no shard key index on this shard", migration.namespace()));
            Operation counting = Operation.ofProcess("receive", "admin", Deadline.never(jobs.clock()));
            try (RecordCursor records = index.scan(migration.range(), Optional.empty())) {
                while (records.next()) {
                    counting.checkAlive();
                    snapshot.document(entry, records.id())
                            .filter(document -> !Snapshot.owns(entry, document))
                            .ifPresent(document -> {
                                documents = documents.plus(DocumentSum.of(document));
                                buffer.stored(document);
                            });
                }
            }
        }
    }

    @Override
    protected void failed(CommandException failure) {
        LogEvent.log(
                LOG.atInfo(),
                20_000_056,
                "Migration {operationId} failed on the recipient: {reason}",
                migration.id(),
                failure.getMessage());
        try {
            var _ = peers.call(donor, new ReceiveFailedRequest(migration.id(), failure.toReply()).toBson());
        } catch (CommandException e) {
            LOG.debug("The failure was not reported to the donor: {}", e.getMessage());
        }
    }

    @Override
    protected RawDocument call(BsonDocument command, Operation operation) {
        requestFailsBy = Optional.of(Deadline.in(jobs.clock(), jobs.limits().callMillis()));
        try {
            RawDocument reply = peers.fetch(donor, command, operation);
            reachesDonor = true;
            return reply;
        } catch (CommandException error) {
            reachesDonor = false;
            requestFailsBy = Optional.empty();
            throw error;
        }
    }

    /** Returns whether the last completed request to the donor succeeded, or a slow reply is arriving. */
    boolean reachesDonor() {
        return reachesDonor || requestFailsBy.filter(Deadline::hasPassed).isPresent();
    }

    @Override
    protected BsonDocument sessionsRequest(Optional<BsonBinary> after) {
        return new MoveSessionsRequest(migration.id(), after, markers.find(plan)).toBson();
    }

    @Override
    protected void sessionsStored(Optional<BsonBinary> marker) {
        marker.ifPresent(stored -> markers.put(plan, stored));
    }

    @Override
    protected BsonDocument cloneRequest(Optional<BsonBinary> after) {
        return new MovePageRequest(migration.id(), after).toBson();
    }

    @Override
    protected BsonDocument catchUpRequest(CopyPosition from, boolean withSessions) {
        return new MoveRowsRequest(migration.id(), from.upTo(), from.skip(), state.isDrained(), documents).toBson();
    }

    @Override
    protected CopyPosition position() {
        return state.position();
    }

    @Override
    protected void flush() {
        try {
            if (isRunning()) {
                buffered.ifPresent(this::writeBuffer);
            }
        } finally {
            awaitInFlight();
        }
    }

    private void awaitInFlight() {
        Optional<InFlight> awaited = inFlight;
        inFlight = Optional.empty();
        awaited.ifPresent(each -> {
            DocumentSum written = each.batch().await();
            applied(written, each.state());
            buffer.committed(written.bytes(), each.batch().commitNanos());
        });
    }

    @Override
    protected void applyCloned(CloneBatch batch, CopyPosition position, boolean mayDefer) {
        awaitSearchIndexes(migration.namespace());
        long now = jobs.clock().nanos();
        List<List<RawDocument>> pieces =
                buffer.split(batch.documents(), target.units().bulkFactor());
        CopyPosition before = buffered.orElseGet(
                () -> inFlight.map(InFlight::state).orElse(state).position());
        for (List<RawDocument> piece : pieces.subList(0, pieces.size() - 1)) {
            buffer.add(piece, now);
            writeBuffer(before);
        }
        buffer.add(pieces.getLast(), now);
        buffered = Optional.of(position);
        if (position.cloned() || buffer.isFull(now)) {
            writeBuffer(position);
            if (!mayDefer) {
                awaitInFlight();
            }
        }
        jobs.counters().add(ShardCount.DOCUMENTS_CLONED, batch.documents().size());
        jobs.counters().add(ShardCount.BYTES_CLONED, batch.bytes());
    }

    private void writeBuffer(CopyPosition position) {
        buffered = Optional.empty();
        MigrationRecipientDocument next =
                state.withState(MigrationRecipientState.PULLING).withPosition(position);
        // A small last batch shares its proposal with the position.
        boolean separate = position.cloned() ? target.documents().packs(buffer.bytes()) : buffer.bytes() > 0;
        List<MigrationWriter.Cloned> cloned = buffer.take();
        boolean submitted = separate && submit(cloned, next);
        if (!submitted || position.cloned() || ++batchesSinceStored >= BATCHES_PER_POSITION) {
            awaitInFlight();
            apply(
                    submitted
                            ? List.of()
                            : cloned.stream()
                                    .<CopiedChange>map(each -> new CopiedChange.Put(each.document()))
                                    .toList(),
                    next);
            batchesSinceStored = 0;
        }
    }

    private boolean submit(List<MigrationWriter.Cloned> cloned, MigrationRecipientDocument next) {
        Optional<MigrationWriter.Pending> batch = target.documents()
                .submit(destination(), cloned, inFlight.map(InFlight::batch), this::awaitInFlight, jobs.batchWrite());
        batch.ifPresent(each -> inFlight = Optional.of(new InFlight(each, next)));
        return batch.isPresent();
    }

    private MigrationWriter.Target destination() {
        return new MigrationWriter.Target(migration.namespace(), migration.collection(), migration.range());
    }

    @Override
    protected void applyChanges(CatchUpBatch batch, CopyPosition next) {
        // Later changes come from writes outside the range. Applying them would leave DRAINED while the donor commits,
        // and a refresh at that moment would take over the range without its counters.
        boolean complete = batch.blockedAt() >= 0 && position().upTo() >= batch.blockedAt();
        if (!batch.changes().isEmpty() && !complete) {
            apply(
                    batch.changes(),
                    state.withState(MigrationRecipientState.PULLING).withPosition(next));
            count(batch.changes());
        } else {
            // Reading these entries again would change nothing, so the position is not stored.
            state = state.withPosition(next);
        }
        if (batch.reachesCriticalSection() && !state.isDrained()) {
            markDrained();
        }
    }

    private void apply(List<CopiedChange> changes, MigrationRecipientDocument next) {
        List<CopiedChange> remaining = changes;
        do {
            MigrationWriter.Applied written = target.documents()
                    .apply(
                            destination(),
                            remaining,
                            List.of(new MigrationWriter.Alongside(
                                    MIGRATION_RECIPIENTS.namespace(), RawDocument.of(next.toBson()))),
                            jobs.batchWrite());
            remaining = remaining.subList(written.changes(), remaining.size());
            applied(written.grown(), remaining.isEmpty() ? next : state);
        } while (!remaining.isEmpty());
    }

    private void applied(DocumentSum written, MigrationRecipientDocument next) {
        documents = documents.plus(written);
        state = next;
    }

    /** Counts received changes. As in MongoDB, a deletion counts as a document. */
    private void count(List<CopiedChange> changes) {
        long bytes = 0;
        for (CopiedChange change : changes) {
            if (change instanceof CopiedChange.Put(var document)) {
                bytes += document.size();
            }
        }
        jobs.counters().add(ShardCount.DOCUMENTS_FOLLOWED, changes.size());
        jobs.counters().add(ShardCount.BYTES_FOLLOWED, bytes);
    }

    /** Records that the last write before the critical section is applied. The next request lets the donor commit. */
    private void markDrained() {
        MigrationRecipientDocument next =
                state.withState(MigrationRecipientState.DRAINED).withDocuments(documents);
        MIGRATION_RECIPIENTS.put(atomicWrite, next, jobs.operation("receive"));
        state = next;
        drainedNanos = jobs.clock().nanos();
    }

    /** Adds the time since this stream drained to the recipient's critical section statistics. */
    void recordCriticalSectionEnd() {
        if (drainedNanos >= 0) {
            jobs.counters()
                    .add(ShardCount.RECIPIENT_BLOCKED_MILLIS, (jobs.clock().nanos() - drainedNanos) / 1_000_000);
        }
    }
}
