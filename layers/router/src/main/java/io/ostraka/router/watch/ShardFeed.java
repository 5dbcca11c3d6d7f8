package io.ostraka.router.watch;

import io.ostraka.command.request.cluster.ClusterTimeRequests.AdvanceTimeRequest;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardCursor;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import org.bson.BsonTimestamp;

/**
 * One shard's part of a stream: the cursor there, what it has brought, and how far it has come. Asks in the background, so
 * that no shard keeps another one's events waiting. One thread, but for what it does in the background by itself.
 */
final class ShardFeed {
    /** Events of one shard held at once. */
    static final int HELD = 100;

    /** How long a shard with nothing new keeps a question. */
    private static final long WAITS_MILLIS = 1_000;

    /** A shard is asked to come to a time this often at most: each costs an entry in its log. */
    static final long REACH_PAUSE_NANOS = 10_000_000;

    /** How often in a row a broken cursor is opened again before the client is told. */
    private static final int REOPENINGS = 3;

    private final ShardId shard;
    private final ClusterServices services;
    private final BiFunction<ResumeToken, Operation, ShardCursor> opening;
    private ResumeToken reached;

    /** What has been fetched so far; counts when the question is over, as only then its events can be seen. */
    private ResumeToken fetched;

    private volatile Optional<ShardCursor> cursor;
    private CompletableFuture<Void> asking = CompletableFuture.completedFuture(null);
    /** Whether the last question was over at the last look: an answer that comes between two looks changes nothing. */
    private boolean idle = true;

    private CompletableFuture<Void> reaching = CompletableFuture.completedFuture(null);
    private long reachedAtNanos;
    private int broken;

    /** Holds a batch that arrives between requests, until the client's cursor is charged for it. */
    private final MemoryAccount prefetched = new MemoryAccount(MemoryPool.HEAP, Ceiling.IDLE);

    /**
     * @param start the place it begins after
     * @param opened where it is open already
     * @param opening opens it after a place
     */
    ShardFeed(
            ShardId shard,
            ClusterServices services,
            ResumeToken start,
            Optional<ShardCursor> opened,
            BiFunction<ResumeToken, Operation, ShardCursor> opening) {
        this.shard = shard;
        this.services = services;
        this.opening = opening;
        reached = start;
        fetched = start;
        cursor = opened;
        reachedAtNanos = services.clock().nanos() - REACH_PAUSE_NANOS;
        cursor.ifPresent(this::taken);
    }

    ShardId shard() {
        return shard;
    }

    /** The place after everything it has brought. */
    ResumeToken reached() {
        if (idle) {
            reached = fetched;
        }
        return reached;
    }

    /** Its next event; null where none is here. */
    RawDocument peek() {
        return idle ? cursor.map(ShardCursor::peek).orElse(null) : null;
    }

    /** The place of its next event. */
    Optional<ResumeToken> next() {
        RawDocument event = peek();
        return event == null
                ? Optional.empty()
                : Optional.of(ResumeToken.of(event.find("_id").document()));
    }

    long bufferedBytes() {
        if (asking.isDone()) {
            prefetched.add(MemoryUse.RETAINED, -prefetched.held(MemoryUse.RETAINED));
        }
        return cursor.map(ShardCursor::bufferedBytes).orElse(0L);
    }

    void poll() {
        RawDocument unused = cursor.orElseThrow().poll();
    }

    /** Whether the shard will tell nothing more, as the stream ended there, and all it told was taken. */
    boolean isOver() {
        return idle && cursor.map(ShardCursor::isOver).orElse(false);
    }

    /**
     * Sees what has come. All else that is told here is as of the last look, so that who compares the feeds of several shards does
     * not see one of them before an answer and after it.
     */
    void look() {
        idle = asking.isDone();
    }

    /** Whether nothing is here and nothing is asked. */
    boolean isUnasked() {
        return idle && peek() == null && !isOver();
    }

    /** Asks for more in the background, where nothing is here and nothing is asked. */
    void ask() {
        if (isUnasked()) {
            reached = fetched;
            asking = services.threads().begin(this::fetch);
            idle = false;
        }
    }

    /** Is done when an answer has come. */
    CompletableFuture<Void> answer() {
        return asking;
    }

    /** @throws CommandException what the last question ended with */
    void check() {
        if (asking.isCompletedExceptionally()) {
            try {
                asking.join();
            } catch (CompletionException failed) {
                throw failed.getCause() instanceof RuntimeException known ? known : failed;
            }
        }
    }

    private void fetch() {
        Operation operation = Operation.ofProcess("getMore", "admin", Deadline.never(services.clock()));
        try {
            if (cursor.isPresent()) {
                cursor.get().fetch(HELD, OptionalLong.of(WAITS_MILLIS), operation);
            } else {
                cursor = Optional.of(opening.apply(fetched, operation));
            }
            ShardCursor filled = cursor.get();
            if (!prefetched.tryHold(MemoryUse.RETAINED, filled.bufferedBytes())) {
                cursor = Optional.empty();
                filled.close(services.clock());
                throw MemoryAccount.overloaded(MemoryUse.RETAINED, filled.bufferedBytes());
            }
            taken(filled);
            broken = 0;
        } catch (CommandException failed) {
            if (!ResumableErrors.isResumable(failed) || ++broken > REOPENINGS) {
                throw failed;
            }
            cursor = Optional.empty();
        }
    }

    private void taken(ShardCursor from) {
        from.resumeToken().map(ResumeToken::of).ifPresent(token -> fetched = token);
    }

    /** Asks the shard to come to a time, if it was not asked a moment ago. */
    void reach(long time) {
        long now = services.clock().nanos();
        boolean may = reaching.isDone() && now - reachedAtNanos >= REACH_PAUSE_NANOS;
        if (may && cursor.isPresent()) {
            ShardCursor there = cursor.get();
            reachedAtNanos = now;
            reaching = services.threads().begin(() -> {
                Operation operation = Operation.ofProcess(
                        AdvanceTimeRequest.NAME, "admin", Deadline.in(services.clock(), WAITS_MILLIS));
                try {
                    there.reach(new BsonTimestamp(time), operation);
                } catch (CommandException failed) {
                    // The question that waits there is told what is wrong; this is asked again.
                    if (failed.code().kind() == ErrorCode.Kind.INTERNAL) {
                        throw failed;
                    }
                }
            });
        }
    }

    /** Ends it, without waiting for it. */
    void close() {
        CompletableFuture<Void> unused = asking.whenComplete((_, _) -> prefetched.close())
                .whenComplete((_, _) -> cursor.filter(ShardCursor::isOpen)
                        .ifPresent(open -> services.threads()
                                .aside("closing a change stream on " + shard, () -> open.close(services.clock()))));
    }
}
