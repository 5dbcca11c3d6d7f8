package io.ostraka.router.watch;

import io.ostraka.command.watch.ResumeToken;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Orders a stream's feeds for one round of the merge. Not thread-safe. */
@NullMarked
final class FeedHeap {
    /** The feeds that have an event or have ended. */
    private final PriorityQueue<ShardFeed> ready = new PriorityQueue<>(Comparator.comparing(ShardFeed::position));

    /** The lowest position of the other feeds, which may still get an event after it. */
    private Optional<ResumeToken> limit = Optional.empty();

    /** Refreshes the feeds. */
    FeedHeap(Collection<ShardFeed> feeds) {
        for (ShardFeed feed : feeds) {
            feed.refresh();
            add(feed);
        }
    }

    void add(ShardFeed feed) {
        if (!feed.isPending()) {
            ready.add(feed);
        } else if (isWithinLimit(feed.position())) {
            limit = Optional.of(feed.position());
        }
    }

    private boolean isWithinLimit(ResumeToken position) {
        return limit.isEmpty() || position.compareTo(limit.get()) <= 0;
    }

    /** Returns the feed whose event or end comes next, or null if another feed may still get an earlier one. */
    @Nullable
    ShardFeed first() {
        ShardFeed first = ready.peek();
        return first != null && isWithinLimit(first.position()) ? first : null;
    }

    void removeFirst() {
        ready.remove();
    }

    /** Whether no feed has, or can get, an event up to a position. */
    boolean areAllPast(ResumeToken position) {
        return isWithinLimit(position)
                && (ready.isEmpty() || ready.element().position().compareTo(position) > 0);
    }

    /**
     * Returns a token up to which every event has been taken. Call it only if there is no {@link #first} feed.
     *
     * @param wholeEvents whether the token must not name a shard's fragment
     */
    ResumeToken lowWaterMark(boolean wholeEvents) {
        ResumeToken lowest =
                limit.map(token -> wholeEvents ? token.whole() : token).orElseThrow();
        return ready.isEmpty()
                ? lowest
                : Collections.min(List.of(
                        lowest, ResumeToken.highWater(ready.element().position().time() - 1)));
    }
}
