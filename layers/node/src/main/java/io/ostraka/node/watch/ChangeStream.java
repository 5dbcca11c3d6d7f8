package io.ostraka.node.watch;

import static io.ostraka.core.error.ErrorCode.CHANGE_STREAM_HISTORY_LOST;
import static io.ostraka.core.error.ErrorCode.INVALID_RESUME_TOKEN;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.prepared.PreparedReads;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The cursor of a change stream. A {@code getMore} that finds nothing new waits as long as its {@code maxTimeMS} says, a
 * second otherwise, and is woken by the Applier. Every batch has the token after all it has looked at, so that a stream on
 * a quiet collection can be resumed from near the present.
 */
public final class ChangeStream implements OpenCursor {
    /** So long a router waits at least for an answer that tells only how far the shard has come. */
    private static final long PROGRESS_MILLIS = 5;

    /** Events, and bytes of them, that are read ahead of the batches. */
    private static final int AHEAD_EVENTS = 100;

    private static final int AHEAD_BYTES = 4 << 20;

    /** One event, and the place after it. */
    private record Pending(Optional<RawDocument> event, ResumeToken after) {}

    private final Snapshots snapshots;
    private final ChangeStreamRequest request;
    private final Function<RawDocument, List<RawDocument>> rest;
    private final Deque<Pending> pending = new ArrayDeque<>();
    private int pendingBytes;
    private EventLog.Position position;
    private final boolean ofCluster;
    private final ResumeToken shown;
    private boolean opened;
    private boolean ended;

    /** What the next event cannot be shown for: those before it are shown first. */
    private Optional<CommandException> failed = Optional.empty();

    private ResumeToken reached;

    /**
     * Opens one.
     *
     * @param rest the stages behind {@code $changeStream}, for one event: nothing where it is left out, several where it is split
     * @throws io.ostraka.core.error.CommandException 286 ChangeStreamHistoryLost if it is to begin before the oplog does, 260
     *     InvalidResumeToken if it is to begin at an event of another stream
     */
    public static ChangeStream open(
            Snapshots snapshots,
            ChangeStreamRequest request,
            Function<RawDocument, List<RawDocument>> rest,
            Operation operation) {
        try (Snapshot snapshot = snapshots.open()) {
            request.collection().ifPresent(name -> {
                Namespace namespace = new Namespace(request.database().orElseThrow(), name);
                snapshot.find(namespace).ifPresent(CollectionEntry::checkIsCollection);
                Buckets.reject(snapshot.catalog(), namespace);
            });
            ResumeToken start = request.start().orElseGet(() -> ResumeToken.highWater(snapshot.time()));
            boolean foreign = start.kind() != ResumeToken.Kind.HIGH_WATER
                    && !start.shard().equals(request.shard().orElse(""));
            if (foreign) {
                throw INVALID_RESUME_TOKEN.because(
                        "Bad resume token: it is from shard '%s' of a sharded cluster. Resume through a router, "
                                + "or use startAtOperationTime.",
                        start.shard());
            }
            ChangeStream stream = new ChangeStream(snapshots, request, rest, start);
            stream.checkKept(snapshot);
            // A read that follows must see each transaction whose events precede the stream.
            PreparedReads.await(snapshots, start.time(), ReadScope.of(request::concerns), operation);
            return stream;
        }
    }

    private ChangeStream(
            Snapshots snapshots,
            ChangeStreamRequest request,
            Function<RawDocument, List<RawDocument>> rest,
            ResumeToken start) {
        this.snapshots = snapshots;
        this.rest = rest;
        this.request = request;
        ofCluster = request.shard().isPresent();
        shown = start;
        reached = start;
        position = switch (start.kind()) {
            // The entry is read again, because another event or more fragments may follow from it.
            case EVENT -> new EventLog.Position(start.time(), start.step(), start.row());
            case INVALIDATE -> new EventLog.Position(start.time(), start.step(), start.row() + 1);
            case HIGH_WATER -> new EventLog.Position(start.time() + 1, 0, 0);
        };
    }

    @Override
    public boolean fill(BatchReply batch, Operation asked) {
        // The request's time is how long to wait for an event, not when to fail.
        Operation operation = asked.unhurried();
        Deadline until = Awaiting.until(asked);
        boolean mayWait = opened;
        opened = true;
        ResumeToken before = reached;
        Deadline soon = until.atMost(PROGRESS_MILLIS);
        while (!take(batch)) {
            long seen = read(operation);
            boolean idle = pending.isEmpty();
            if (idle && failed.isPresent() && batch.count() == 0) {
                throw failed.get();
            }
            if (idle && batch.count() > 0) {
                break;
            }
            if (idle) {
                // Others may have events that wait for this shard to come so far.
                Deadline at = ofCluster && reached.compareTo(before) > 0 ? soon : until;
                if (!mayWait || !Awaiting.changeAfter(seen, snapshots, at, operation)) {
                    break;
                }
            }
        }
        batch.with("postBatchResumeToken", reached.toRaw().toBson());
        return ended && pending.isEmpty();
    }

    /** Moves what is pending into the batch; true if that is full, or the stream has ended. */
    private boolean take(BatchReply batch) {
        while (!pending.isEmpty()) {
            Pending next = pending.peek();
            if (next.event().isPresent()
                    && (batch.isFull() || !batch.add(next.event().get()))) {
                return true;
            }
            // A client's token stays that of its last event until the cluster time advances.
            if (ofCluster
                    || next.after().kind() != ResumeToken.Kind.HIGH_WATER
                    || next.after().time() != reached.time()) {
                reached = next.after();
            }
            pending.remove();
            pendingBytes -= next.event().map(RawDocument::size).orElse(0);
        }
        return ended || batch.isFull();
    }

    /** Reads the next events, and returns the time of the snapshot that it has examined. */
    private long read(Operation operation) {
        if (failed.isPresent()) {
            return position.time();
        }
        try (Snapshot snapshot = snapshots.open()) {
            return Long.compareUnsigned(snapshot.time(), position.time()) < 0
                    ? snapshot.time()
                    : read(snapshot, operation);
        }
    }

    private long read(Snapshot snapshot, Operation operation) {
        try (EventLog log = new EventLog(snapshot, position, finalTime(snapshot))) {
            checkKept(snapshot);
            for (EventLog.Entry entry = log.next(); entry != null; entry = log.next()) {
                operation.checkAlive();
                try {
                    show(entry, snapshot);
                } catch (CommandException error) {
                    failed = Optional.of(error);
                    return snapshot.time();
                }
                position = entry.following();
                if (pending.size() >= AHEAD_EVENTS || pendingBytes >= AHEAD_BYTES || ended) {
                    return snapshot.time();
                }
            }
            long end = finalTime(snapshot);
            if (Long.compareUnsigned(end, position.time()) >= 0) {
                position = new EventLog.Position(end + 1, 0, 0);
                pending.add(new Pending(Optional.empty(), ResumeToken.highWater(end)));
            }
            return snapshot.time();
        }
    }

    /** Returns the time up to which no event can be added. A prepared transaction can commit at its prepare time. */
    private long finalTime(Snapshot snapshot) {
        return snapshot.prepared().stream()
                .filter(each -> each.wroteAny(request::concerns))
                .map(each -> each.time() - 1)
                .min(Long::compareUnsigned)
                .orElse(snapshot.time());
    }

    private void checkKept(Snapshot snapshot) {
        if (Long.compareUnsigned(position.time(), snapshot.oplogFrom()) < 0) {
            throw CHANGE_STREAM_HISTORY_LOST
                    .because(
                            "Resume of change stream was not possible, as the resume point may no longer be in the oplog.")
                    .labelled("NonResumableChangeStreamError");
        }
    }

    private void show(EventLog.Entry entry, Snapshot snapshot) {
        ChangeEvents.Shown made = new ChangeEvents(request, entry.step()).of(entry.row(), snapshot);
        for (RawDocument event : made.events()) {
            ResumeToken token = ResumeToken.of(event.find("_id").document());
            if (isShown(token)) {
                continue;
            }
            List<RawDocument> left = rest.apply(event);
            for (RawDocument part : left) {
                ResumeToken after = ResumeToken.of(part.find("_id").document());
                if (after.compareTo(shown) > 0) {
                    pendingBytes += part.size();
                    pending.add(new Pending(Optional.of(part), after));
                }
            }
            if (left.isEmpty()) {
                pending.add(new Pending(Optional.empty(), token));
            }
        }
        ended = made.ends();
    }

    /** Whether the whole of an event was shown before. */
    private boolean isShown(ResumeToken event) {
        return shown.fragment() == 0 ? event.compareTo(shown) <= 0 : event.compareTo(shown.whole()) < 0;
    }

    @Override
    public void close() {
        pending.clear();
    }

    @Override
    public long bufferedBytes() {
        return pendingBytes;
    }
}
