package io.ostraka.query.join;

import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RowStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.FieldSetter;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Feeds an {@code $unwind} with join results in limited chunks. Each input document is returned once per chunk of its
 * matches, and at least once.
 */
@NullMarked
public final class ChunkedJoin extends RowStream {
    /** The size at which a chunk is full. */
    private static final int PART_BYTES = 1 << 20;

    private final FieldSetter as;
    private final Function<PipelineRow, DocumentStream> join;
    private final DocumentStream held;
    private final RowStream input;
    private final RunContext context;
    private @Nullable PipelineRow parent;
    private @Nullable DocumentStream matches;
    private boolean goesOn;

    /**
     * Creates the stream.
     *
     * @param join returns a document's matches
     * @param held closed at the end; must close the input
     */
    public ChunkedJoin(
            FieldPath as,
            Function<PipelineRow, DocumentStream> join,
            DocumentStream held,
            RowStream input,
            RunContext context) {
        super(input.slots(), held);
        this.as = new FieldSetter(as, slots());
        this.join = join;
        this.held = held;
        this.input = input;
        this.context = context;
    }

    /** Whether the last document continued the matches of the previous one. */
    public boolean goesOn() {
        return goesOn;
    }

    @Override
    public @Nullable PipelineRow nextRow() {
        while (true) {
            context.interruption().check();
            goesOn = matches != null;
            if (!goesOn) {
                parent = input.nextRow();
                if (parent == null) {
                    return null;
                }
                matches = join.apply(parent);
            }
            RawBuilder part = new RawBuilder().openArray("");
            int count = fill(part);
            if (count > 0 || !goesOn) {
                PipelineRow row = new PipelineRow(requireNonNull(parent));
                as.set(row, part.buildValue());
                return row;
            }
        }
    }

    private int fill(RawBuilder part) {
        int count = 0;
        while (part.size() < PART_BYTES) {
            RawDocument match = requireNonNull(matches).next();
            if (match == null) {
                matches.close();
                matches = null;
                return count;
            }
            part.put(Integer.toString(count++), match);
        }
        return count;
    }

    @Override
    public void close() {
        try (held) {
            if (matches != null) {
                matches.close();
            }
        }
    }
}
