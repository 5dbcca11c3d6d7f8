package io.ostraka.replicaset;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Identifies the writes that a copy of a replica set's data holds; see decision 137.
 *
 * <p>Terms and log positions cannot do that, because a copy that is started again reuses those of the original. Each period
 * of one primary is therefore an <em>epoch</em> with a random ID. Only one process ever writes in an epoch, so two copies
 * that have reached the same index of the same epoch hold the same writes.
 *
 * @param group the Raft group of the last epoch
 * @param term the term of the last epoch
 * @param forcedAt when an operator last chose this history over others, or 0
 * @param overruled the times of the decisions that this one knew of, in order. It outranks those, and all before the first. It
 *     is empty for a configuration that was forced by hand, which outranks every earlier decision.
 * @param omitted the number of older epochs that are no longer listed
 * @param voters the addresses of the voters in the copy's configuration
 */
@NullMarked
public record History(
        String group,
        long term,
        long forcedAt,
        List<Long> overruled,
        long omitted,
        List<Epoch> epochs,
        List<String> voters) {
    /** The history of an empty member, and of data that only 0.8.0 has written. */
    public static final History NONE = new History("", 0, 0, List.of(), 0, List.of(), List.of());

    static final int MAX_EPOCHS = 200;

    /**
     * The part of an epoch that a copy holds. Its last index is at least {@code held} and at most {@code limit}. The two differ
     * only if a later primary has recorded no epoch, and the member was restarted without the log of that time.
     */
    public record Epoch(long id, long held, long limit) {}

    /** One write of an epoch, which stands for itself and all earlier writes. */
    public record Write(long epoch, long index) {}

    public History {
        overruled = Objects.requireNonNullElse(overruled, List.of()); // A stored history can lack the field.
    }

    public boolean isEmpty() {
        return epochs.isEmpty();
    }

    public Write last() {
        return new Write(epochs.getLast().id(), epochs.getLast().held());
    }

    /**
     * Whether this history continues another, or equals it. Doubt counts in its favor, as when the other ended before the oldest
     * listed epoch, so this is no reason to delete the other's data; {@link #holds} is.
     */
    public boolean contains(History other) {
        if (other.isEmpty()) {
            return true;
        }
        long position = other.omitted + other.epochs.size() - 1 - omitted;
        if ((other.forcedAt != forcedAt && !outranks(other)) || position >= epochs.size()) {
            return false;
        }
        if (position < 0) {
            return true;
        }
        Epoch same = epochs.get((int) position);
        return same.id() == other.last().epoch() && other.last().index() <= same.limit();
    }

    /** Whether an operator has chosen this history over another. Of two recoveries that did not know of each other, neither wins. */
    public boolean outranks(History other) {
        return forcedAt > other.forcedAt
                && (overruled.isEmpty()
                        || other.forcedAt <= overruled.getFirst()
                        || overruled.contains(other.forcedAt));
    }

    /** Whether each of two histories has writes that the other lacks. Raft alone never causes that. */
    public boolean hasDivergedFrom(History other) {
        return !contains(other) && !other.contains(this);
    }

    /** Whether this history certainly has a write, and all that preceded it. */
    public boolean holds(Write write) {
        return epochs.stream().anyMatch(epoch -> epoch.id() == write.epoch() && write.index() <= epoch.held());
    }

    /** Returns this history with a new last epoch, of which it holds the writes up to an index. */
    public History followedBy(long id, String inGroup, long inTerm, long index) {
        List<Epoch> next = new ArrayList<>(epochs);
        next.add(new Epoch(id, index, index));
        int surplus = Math.max(0, next.size() - MAX_EPOCHS);
        return new History(
                inGroup,
                inTerm,
                forcedAt,
                overruled,
                omitted + surplus,
                List.copyOf(next.subList(surplus, next.size())),
                voters);
    }

    /** Returns this history with other bounds for the end of its last epoch. */
    public History endingAt(long held, long limit) {
        List<Epoch> next = new ArrayList<>(epochs);
        next.set(next.size() - 1, new Epoch(last().epoch(), held, limit));
        return new History(group, term, forcedAt, overruled, omitted, next, voters);
    }

    public History withVoters(List<String> addresses) {
        return new History(group, term, forcedAt, overruled, omitted, epochs, addresses);
    }

    public History forced(long at, List<Long> known) {
        return new History(group, term, at, known, omitted, epochs, voters);
    }
}
