package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.CollectionEntry;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** What is done to a document that was selected. Safe for many threads. */
@FunctionalInterface
public interface Edit {
    /** Takes documents away. */
    Edit DELETE = new Edit() {
        @Override
        public Optional<RawDocument> apply(RawDocument before) {
            return Optional.empty();
        }

        @Override
        public boolean frees() {
            return true;
        }
    };

    /**
     * The document after, with the same {@code _id}; equal bytes where nothing changes, nothing where it goes.
     *
     * @throws io.ostraka.core.error.CommandException where it cannot be done to this document
     */
    Optional<RawDocument> apply(RawDocument before);

    /** Whether it puts a whole document in place of the one before. */
    default boolean replaces() {
        return false;
    }

    /** Whether a result of {@link #apply} is written. A replacement is, even with equal bytes, unless it returned its input. */
    @SuppressWarnings("ReferenceEquality")
    default boolean modifies(RawDocument before, Optional<RawDocument> after) {
        return after.isEmpty()
                || (replaces() ? after.get() != before : !after.get().equals(before));
    }

    /** One that puts whole documents in place, or changes those there are. */
    static Edit of(UnaryOperator<RawDocument> change, boolean replaces) {
        return of(change, replaces, RawDocument.EMPTY);
    }

    /** Creates an edit that applies these update operators. */
    static Edit of(UnaryOperator<RawDocument> change, boolean replaces, RawDocument operators) {
        return new Edit() {
            @Override
            public RawDocument operators() {
                return operators;
            }

            @Override
            public Optional<RawDocument> apply(RawDocument before) {
                return Optional.of(change.apply(before));
            }

            @Override
            public boolean replaces() {
                return replaces;
            }
        };
    }

    /** Whether it only takes away: that goes on when the disk is nearly full, or nobody could make room. */
    default boolean frees() {
        return false;
    }

    /** The update operators behind this edit, which determine the paths in its change event; empty if there are none. */
    default RawDocument operators() {
        return RawDocument.EMPTY;
    }

    /** Applies the edit and returns the result as the collection stores it. */
    default Optional<RawDocument> applyIn(CollectionEntry collection, RawDocument before) {
        Optional<RawDocument> after = apply(before);
        return collection.isTimeSeries()
                ? after.map(document -> document.equals(before) ? document : Buckets.normalize(collection, document))
                : after;
    }
}
