package io.ostraka.router.watch;

import static io.ostraka.core.error.ErrorCode.CHANGE_STREAM_HISTORY_LOST;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.remote.Shards;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * The cursor of a change stream over all shards. The next event is the first of those the shards have brought, once every
 * shard that has brought none is known to have come to its place.
 */
public final class ClusterStream implements OpenCursor {
    private static final long WAITS_MILLIS = 1_000;

    /** So long before its time is over a wait ends, so that the answer is not late. */
    private static final long MARGIN_NANOS = 2_000_000;

    /** How far, in seconds of cluster time, a shard may stay behind others while the client has nothing to wait for. */
    private static final long BEHIND_SECONDS = 2;

    /** Opens a feed of a shard after a place. */
    @FunctionalInterface
    interface Opener {
        ShardFeed open(ShardId shard, long topologyTime, ResumeToken after);
    }

    private final List<ShardFeed> feeds;
    private final Opener opener;
    private final Optional<BiFunction<RawDocument, Operation, List<RawDocument>>> finish;
    private final EventAssembler assembler = new EventAssembler();
    private final ResumeToken start;
    private final Deque<RawDocument> pending = new ArrayDeque<>();
    private ResumeToken taken;
    private ResumeToken reached;
    private boolean opened;
    private boolean ended;
    /** An error that is reported after the events that preceded it. */
    private Optional<CommandException> deferred = Optional.empty();

    /**
     * @param feeds one of each shard, and one of the list of shards
     * @param opener for shards that are added
     * @param finish what is left to do with each event here; empty if the shards run all stages
     * @param start where the stream begins; nothing up to there is shown
     */
    ClusterStream(
            List<ShardFeed> feeds,
            Opener opener,
            Optional<BiFunction<RawDocument, Operation, List<RawDocument>>> finish,
            ResumeToken start) {
        this.feeds = new ArrayList<>(feeds);
        this.opener = opener;
        this.finish = finish;
        this.start = start;
        taken = start;
        reached = start;
    }

    @Override
    public boolean fill(BatchReply batch, Operation asked) {
        try {
            if (deferred.isPresent()) {
                throw deferred.get();
            }
            return filled(batch, asked);
        } catch (CommandException failed) {
            if (batch.count() > 0) {
                deferred = Optional.of(failed);
                batch.with("postBatchResumeToken", reached.toRaw().toBson());
                return false;
            }
            asked.unhurried().checkAlive();
            throw ResumableErrors.forClient(failed);
        }
    }

    private boolean filled(BatchReply batch, Operation asked) {
        // The request's time is how long to wait for an event, not when to fail.
        Operation operation = asked.unhurried();
        Deadline until =
                asked.deadline().isNever() ? Deadline.in(asked.deadline().clock(), WAITS_MILLIS) : asked.deadline();
        boolean mayWait = opened;
        opened = true;
        while (!take(batch, operation)) {
            // A request can fail after the client's wait has ended, and the next one would hide its error.
            feeds.forEach(ShardFeed::check);
            feeds.forEach(ShardFeed::ask);
            long left = until.nanosLeft() - MARGIN_NANOS;
            if (batch.count() > 0 || !mayWait || left <= 0) {
                catchUp();
                break;
            }
            await(left, operation);
        }
        batch.with("postBatchResumeToken", reached.toRaw().toBson());
        return ended && pending.isEmpty();
    }

    /** Moves what can be shown into the batch; true if that is full, or the stream has ended. */
    private boolean take(BatchReply batch, Operation operation) {
        while (true) {
            while (!pending.isEmpty()) {
                RawDocument event = pending.peek();
                if (batch.isFull() || !batch.add(event)) {
                    return true;
                }
                pending.remove();
                reached = ResumeToken.of(event.find("_id").document());
            }
            if (!assembler.isIncomplete()) {
                reached = max(reached, taken);
            }
            if (ended || batch.isFull()) {
                return true;
            }
            Optional<ShardFeed> first = first();
            if (first.isEmpty()) {
                if (!assembler.isIncomplete()) {
                    reached = max(reached, bound());
                }
                return false;
            }
            take(first.get(), operation);
        }
    }

    private static ResumeToken max(ResumeToken a, ResumeToken b) {
        return a.compareTo(b) >= 0 ? a : b;
    }

    /** The place up to which nothing can come any more. */
    private ResumeToken bound() {
        return feeds.stream()
                .map(feed -> feed.next()
                        .map(token -> ResumeToken.highWater(token.time() - 1))
                        .orElseGet(() -> finish.isPresent() ? feed.reached().whole() : feed.reached()))
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    /** The feed whose event, or end, is the next of all; empty where some feed may still bring an earlier one. */
    private Optional<ShardFeed> first() {
        feeds.forEach(ShardFeed::look);
        Optional<ShardFeed> first = feeds.stream()
                .filter(feed -> feed.peek() != null || feed.isOver())
                .min(Comparator.comparing(ClusterStream::place));
        return first.map(ClusterStream::place)
                .filter(next -> feeds.stream().noneMatch(feed -> isBehind(feed, next)))
                .flatMap(_ -> first);
    }

    private static ResumeToken place(ShardFeed feed) {
        return feed.next().orElseGet(feed::reached);
    }

    private static boolean isBehind(ShardFeed feed, ResumeToken place) {
        return feed.peek() == null && !feed.isOver() && feed.reached().compareTo(place) < 0;
    }

    private void take(ShardFeed from, Operation operation) {
        taken = place(from);
        RawDocument event = from.peek();
        if (event != null && from.shard().equals(Shards.CATALOG)) {
            from.poll();
            shardsChanged(event);
            return;
        }
        ended = taken.kind() == ResumeToken.Kind.INVALIDATE;
        if (event == null) {
            return; // the stream ended there with an event that the client's stages left out
        }
        from.poll();
        for (RawDocument part : finished(event, operation)) {
            if (ResumeToken.of(part.find("_id").document()).compareTo(start) > 0) {
                pending.add(part);
            }
        }
    }

    private List<RawDocument> finished(RawDocument event, Operation operation) {
        if (finish.isEmpty()) {
            return List.of(event);
        }
        // The client's fragments differ from the shard's, whose tokens it must not see.
        taken = taken.whole();
        return assembler
                .add(event)
                .map(whole -> finish.get().apply(whole, operation))
                .orElse(List.of());
    }

    /** A shard was added or removed. Everything any shard had before that has been taken. */
    private void shardsChanged(RawDocument event) {
        ShardId shard =
                new ShardId(event.find("documentKey").document().find("_id").string());
        Optional<ShardFeed> open =
                feeds.stream().filter(feed -> feed.shard().equals(shard)).findFirst();
        if (!event.find("operationType").string().equals("delete")) {
            if (open.isEmpty()) {
                long topologyTime = OpenStreams.topologyTime(
                        event.find("fullDocument").document().toBson());
                feeds.add(opener.open(shard, topologyTime, ResumeToken.highWater(taken.time() - 1)));
            }
            return;
        }
        ShardFeed removed = open.orElseThrow(() -> historyLost(shard));
        feeds.remove(removed);
        removed.close();
    }

    static CommandException historyLost(ShardId shard) {
        return CHANGE_STREAM_HISTORY_LOST
                .because(
                        "Cannot resume the change stream: shard '%s' was removed after the resume point, and its "
                                + "history is lost. Start from a later time.",
                        shard.name())
                .labelled("NonResumableChangeStreamError");
    }

    /** Waits for any shard to answer, and lets those that keep others waiting come to their time. */
    private void await(long nanosAtMost, Operation operation) {
        // Before anything is looked at: what is answered after this ends the wait.
        CompletableFuture<?>[] answers = feeds.stream()
                .map(ShardFeed::answer)
                .filter(answer -> !answer.isDone())
                .toArray(CompletableFuture<?>[]::new);
        feeds.forEach(ShardFeed::check);
        if (first().isPresent() || feeds.stream().anyMatch(ShardFeed::isUnasked)) {
            return;
        }
        Optional<ResumeToken> earliest = earliestEvent();
        long latest = latest();
        if (earliest.isPresent()) {
            List<ShardFeed> behind = feeds.stream()
                    .filter(feed -> isBehind(feed, earliest.get()))
                    .toList();
            behind.forEach(feed -> feed.reach(latest));
            // The event needs all of them. Waking for each reply would take quadratic time.
            var _ = operation.waitFor(
                    CompletableFuture.allOf(
                            behind.stream().map(ShardFeed::answer).toArray(CompletableFuture<?>[]::new)),
                    Math.min(nanosAtMost, ShardFeed.REACH_PAUSE_NANOS));
        } else if (answers.length > 0) {
            var _ = operation.awaitData(() -> operation.waitFor(CompletableFuture.anyOf(answers), nanosAtMost));
        }
        feeds.forEach(ShardFeed::check);
    }

    private Optional<ResumeToken> earliestEvent() {
        return feeds.stream().flatMap(feed -> feed.next().stream()).min(Comparator.naturalOrder());
    }

    private long latest() {
        return feeds.stream()
                .map(feed -> max(place(feed), feed.reached()).time())
                .max(Long::compareUnsigned)
                .orElseThrow();
    }

    /** Advances the idle shards that hold back an event or the resume token, without waiting for them. */
    private void catchUp() {
        long latest = latest();
        Optional<ResumeToken> earliest = earliestEvent();
        for (ShardFeed feed : feeds) {
            boolean behind =
                    feed.peek() == null && (latest >>> 32) - (feed.reached().time() >>> 32) >= BEHIND_SECONDS;
            if ((behind && !feed.isOver()) || (earliest.isPresent() && isBehind(feed, earliest.get()))) {
                feed.reach(latest);
            }
        }
    }

    @Override
    public void close() {
        pending.clear();
        feeds.forEach(ShardFeed::close);
    }

    @Override
    public long bufferedBytes() {
        return assembler.bufferedBytes()
                + pending.stream().mapToLong(RawDocument::size).sum()
                + feeds.stream().mapToLong(ShardFeed::bufferedBytes).sum();
    }
}
