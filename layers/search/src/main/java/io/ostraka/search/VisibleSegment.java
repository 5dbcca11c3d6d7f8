package io.ostraka.search;

import java.io.IOException;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.Terms;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.FixedBitSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A segment as one search sees it. Documents are hidden as if they were deleted, so that they displace no results. */
@NullMarked
final class VisibleSegment extends OverflowFields {
    private final Runnable checkAlive;
    private @Nullable FixedBitSet visible;
    private int count;

    VisibleSegment(LeafReader segment, DynamicFields dynamic, Runnable checkAlive) {
        super(segment, dynamic);
        this.checkAlive = checkAlive;
        count = segment.numDocs();
    }

    /** Must precede any search. */
    void hide(FixedBitSet documents) {
        if (visible == null) {
            visible = new FixedBitSet(maxDoc());
            visible.set(0, maxDoc());
            if (in.getLiveDocs() != null) {
                in.getLiveDocs().applyMask(visible, 0);
            }
        }
        visible.andNot(documents);
        count = visible.cardinality();
    }

    @Override
    public @Nullable Bits getLiveDocs() {
        return visible == null ? in.getLiveDocs() : visible;
    }

    @Override
    public int numDocs() {
        return count;
    }

    /** Lucene's own timeout does not cover the expansion of patterns and fuzzy words. */
    @Override
    public @Nullable Terms terms(String field) throws IOException {
        checkAlive.run();
        return super.terms(field);
    }
}
