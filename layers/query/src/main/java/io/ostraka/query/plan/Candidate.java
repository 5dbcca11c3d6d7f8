package io.ostraka.query.plan;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.index.Multikey;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * One way to use one index.
 *
 * @param bounds the part of it that is walked
 * @param multikey bit i is set where field i of the bounds may have arrays
 * @param sorted whether the walk gives the order that is asked for
 */
record Candidate(PlannedIndex index, IndexBounds bounds, long multikey, Direction sorted) {
    enum Direction {
        UNSORTED,
        FORWARDS,
        BACKWARDS
    }

    boolean isSorted() {
        return sorted != Direction.UNSORTED;
    }

    /** From here on a candidate finds one document at most. */
    static final int ONE_DOCUMENT = 10_000;

    static final Comparator<Candidate> LIKELIEST_FIRST =
            Comparator.comparingInt(Candidate::score).reversed().thenComparingInt(Candidate::width);

    /** Whether the scan reads less than the whole collection, by its leading bounds or because the index omits documents. */
    boolean isSelective() {
        return bounds.bounded() > 0
                || bounds.ranges().isEmpty()
                || (index.definition().isOrdered() && !index.definition().isComplete());
    }

    boolean readsSameKeys(Candidate other) {
        return index.equals(other.index)
                && bounds.over().equals(other.bounds.over())
                && bounds.fields().equals(other.bounds.fields());
    }

    int score() {
        int points = bounds.leadingPoints();
        boolean unique = index.definition().unique() || index.definition().isId();
        boolean whole = unique && points == bounds.fields().size();
        boolean range = bounds.bounded() > points;
        int ranges = Math.min(9, bounds.ranges().size() - 1);
        return (whole ? ONE_DOCUMENT : 0)
                + points * 100
                + (range ? 60 - ranges : 0)
                + (isSorted() ? 30 : 0)
                + (bounds.constrained() > bounds.bounded() ? 10 : 0);
    }

    int width() {
        return bounds.fields().size();
    }

    /** The likeliest. */
    static Optional<Candidate> best(List<Candidate> candidates) {
        Candidate best = null;
        for (Candidate next : candidates) {
            if (best == null
                    || next.score() > best.score()
                    || next.score() == best.score() && next.width() < best.width()) {
                best = next;
            }
        }
        return Optional.ofNullable(best);
    }

    /** The walk itself. */
    PlanNode scan(boolean covered) {
        return scan(covered, Filter.And.EVERYTHING);
    }

    PlanNode scan(boolean covered, Filter keyFilter) {
        return new PlanNode.IndexScan(
                index.definition(), bounds, sorted == Direction.BACKWARDS, multikey, covered, keyFilter);
    }

    /** Whether each key of a document has its values at these paths: top-level fields, neither hashed nor arrays. */
    boolean holds(Collection<FieldPath> paths) {
        // An index with a collation holds collation keys in place of strings.
        return index.definition().isOrdered()
                && index.definition().collation().isSimple()
                && paths.stream()
                        .allMatch(path -> path.length() == 1
                                && positionOf(path) >= 0
                                && !Multikey.isSet(multikey, positionOf(path)));
    }

    /** Returns the position of the key field that holds the values of a path, or -1. */
    int positionOf(FieldPath path) {
        for (int i = 0; i < bounds.over().size(); i++) {
            if (bounds.over().get(i).path().equals(path) && bounds.over().get(i).isValue()) {
                return i;
            }
        }
        return -1;
    }
}
