package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.task.Task;
import io.ostraka.sharding.protocol.CopyReplies.CatchUpBatch;
import io.ostraka.sharding.protocol.CopyReplies.CloneBatch;
import io.ostraka.sharding.protocol.CopyReplies.SessionBatch;
import io.ostraka.sharding.state.CopyPosition;
import io.ostraka.storage.StorageFailure;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The recipient's side of a migration or resharding: copies one donor's session records, clones its documents, then applies its
 * oplog until stopped. Subclasses supply the requests and the writes. The copy runs as a task of the term.
 */
@NullMarked
public abstract class CopyStream {
    private static final Logger LOG = LoggerFactory.getLogger(CopyStream.class);
    private static final Duration RETRY_DELAY = Duration.ofMillis(200);

    private final CopyJobs jobs;
    private final CopyTarget target;
    private final SessionIntake sessions;
    private final int maxFailures;
    /** Killed to stop the stream, which also ends a request that the donor is holding. */
    private final Operation fetching;

    private final Task task;
    private Optional<BsonBinary> sessionsAfter = Optional.empty();
    private Optional<BsonBinary> sessionsMarker = Optional.empty();
    private volatile boolean sessionsCopied;
    private int failures;

    /**
     * Creates a stream that has not started.
     *
     * @param newUuid the copy's UUID, if it differs from the collection's
     * @param maxFailures the consecutive transient errors that end the stream; its owner then starts another
     */
    protected CopyStream(CopyJobs jobs, CopyTarget target, String name, Optional<UUID> newUuid, int maxFailures) {
        this.jobs = jobs;
        this.target = target;
        this.maxFailures = maxFailures;
        task = jobs.term().task(name);
        fetching = task.operation();
        sessions = new SessionIntake(jobs, target, newUuid, request -> call(request, fetching));
    }

    /** Sends a request to the donor. Clone requests can come from a second thread. */
    protected abstract RawDocument call(BsonDocument request, Operation operation);

    protected abstract BsonDocument sessionsRequest(Optional<BsonBinary> after);

    protected abstract BsonDocument cloneRequest(Optional<BsonBinary> after);

    protected abstract BsonDocument catchUpRequest(CopyPosition from, boolean withSessions);

    /** Whether session records are copied now. Whenever this becomes true, all are copied again. */
    protected boolean needsSessions() {
        return true;
    }

    /** Reports that all session records have been stored, with the marker of their first batch. */
    protected abstract void sessionsStored(Optional<BsonBinary> marker);

    /** Whether the session records are complete up to any {@link #position} that was read before this call. */
    protected final boolean hasSessions() {
        return sessionsCopied;
    }

    /** Returns the position after the last batch that has committed. */
    protected abstract CopyPosition position();

    /** Writes cloned documents. They may be buffered until {@link #flush}. Unless {@code mayDefer}, no write is left running. */
    protected abstract void applyCloned(CloneBatch batch, CopyPosition next, boolean mayDefer);

    /** Waits for deferred batches. */
    protected void flush() {}

    protected abstract void applyChanges(CatchUpBatch batch, CopyPosition next);

    /** Reports an error that retrying cannot fix. The stream then ends. */
    protected abstract void failed(CommandException error);

    public final void start() {
        task.execute(this::run);
    }

    public final boolean isRunning() {
        return task.isRunning();
    }

    /** Stops the stream and waits until it writes no more. */
    public final void stop() {

        task.stop();
    }

    private void run() {
        while (isRunning() && failures < maxFailures) {
            try {
                if (failures > 0) {
                    fetching.sleep(RETRY_DELAY);
                }
                boolean withSessions = needsSessions();
                if (withSessions && !sessionsCopied) {
                    copySessions();
                } else if (!position().cloned()) {
                    cloneDocuments(fetching);
                } else {
                    catchUp(withSessions);
                }
                failures = 0;
            } catch (CommandException e) {
                if (!isRunning()) {
                    return;
                }
                if (!isRetryable(e)) {
                    // Donors and coordinators would restart the copy after an InternalError.
                    failed(
                            e.code() == ErrorCode.INTERNAL_ERROR
                                    ? ErrorCode.OPERATION_FAILED.because(
                                            "Copying from the donor failed repeatedly: %s", e.getMessage())
                                    : e);
                    return;
                }
                failures++;
                LOG.debug("A batch failed and will be retried: {}", e.getMessage());

            } catch (StorageFailure e) {
                failed(unreadable(e));
                return;
            }
        }
    }

    /** Returns an error for damage on the recipient that donors and coordinators do not retry. */
    public static CommandException unreadable(StorageFailure failure) {
        return ErrorCode.OPERATION_FAILED.because(
                "The recipient cannot read or write its data: %s", failure.getMessage());
    }

    /** A lack of memory or a bug may be permanent, so it fails the copy on the last attempt. */
    private boolean isRetryable(CommandException error) {
        return switch (error.code()) {
            case TEMPORARILY_UNAVAILABLE -> true;
            case EXCEEDED_MEMORY_LIMIT, INTERNAL_ERROR -> failures + 1 < maxFailures;
            default -> error.code().kind() != ErrorCode.Kind.USER;
        };
    }

    /** Merging is idempotent, so this position is not stored. */
    private void copySessions() {
        SessionBatch batch = SessionBatch.parse(call(sessionsRequest(sessionsAfter), fetching));
        sessions.merge(batch.sessions());
        if (sessionsAfter.isEmpty()) {
            sessionsMarker = batch.marker();
        }
        sessionsAfter = batch.after().or(() -> sessionsAfter);
        if (batch.done()) {
            sessionsCopied = true;
            sessionsStored(sessionsMarker);
        }
    }

    /** Clones until {@link #position} says so or the stream is stopped. */
    protected void cloneDocuments(Operation operation) {
        fetchDocuments();
    }

    /** Fetches a batch while the previous one is written, unless either shard is yielding to clients. */
    protected final void fetchDocuments() {
        CopyPosition position = position();
        CompletableFuture<CloneBatch> prefetched = null;
        try {
            while (!position.cloned() && isRunning()) {
                CloneBatch batch = prefetched == null ? fetch(position) : fetching.await(prefetched);
                long began = jobs.clock().nanos();
                CopyPosition next = position.advance(batch);
                boolean busy = batch.busy() || jobs.background().isYielding();
                prefetched = busy || batch.done() ? null : Async.supply("clone-prefetch", () -> fetch(next));
                CopyPosition committed = position();
                applyCloned(batch, next, prefetched != null);
                position = next;
                if (!position().equals(committed)) {
                    failures = 0;
                }
                jobs.background().pace(began);
            }
        } finally {
            flush();
        }
    }

    /** Waits for the search indexes of a collection, until this stream is stopped. */
    protected final void awaitSearchIndexes(Namespace namespace) {
        target.awaitSearchIndexes(namespace, fetching);
    }

    private CloneBatch fetch(CopyPosition from) {
        return CloneBatch.parse(call(cloneRequest(from.after()), fetching));
    }

    private void catchUp(boolean withSessions) {
        if (!withSessions) {
            sessionsCopied = false;
            sessionsAfter = Optional.empty();
        }
        CopyPosition from = position();
        CatchUpBatch batch = CatchUpBatch.parse(call(catchUpRequest(from, withSessions), fetching));
        // The position is stored with the changes, so the session records must be written first.
        sessions.merge(batch.sessions());
        applyChanges(batch, from.advance(batch));
    }
}
