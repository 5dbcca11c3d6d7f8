package io.ostraka.query.run;

import io.ostraka.core.bson.RawDocument;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A stream that passes rows to a stage that can take them, and encodes them for any other reader. */
@NullMarked
public abstract class RowStream implements DocumentStream {
    /** A stage takes time for each slot, so a longer run of stages is divided. */
    private static final int MAX_SHARED_SLOTS = 256;

    private final Slots slots;
    private final DocumentStream input;

    /** Creates a stream whose rows have these slots, and which closes the input. */
    protected RowStream(Slots slots, DocumentStream input) {
        this.slots = slots;
        this.input = input;
    }

    /** Returns the rows of a stream that has not been read yet. */
    public static RowStream of(DocumentStream input) {
        return input instanceof RowStream rows && rows.slots.count() <= MAX_SHARED_SLOTS ? rows : decoding(input);
    }

    /** Returns the documents of any stream as rows with slots of their own. */
    public static RowStream decoding(DocumentStream input) {
        return new RowStream(new Slots(), input) {
            @Override
            public @Nullable PipelineRow nextRow() {
                RawDocument document = input.next();
                return document == null ? null : new PipelineRow(slots(), document);
            }

            @Override
            public @Nullable RawDocument next() {
                return input.next();
            }

            @Override
            public long skip(long count) {
                return input.skip(count);
            }

            @Override
            public long count(Runnable checkAlive) {
                return input.count(checkAlive);
            }
        };
    }

    public final Slots slots() {
        return slots;
    }

    /** Returns the next row, which the caller may change, or null at the end. */
    public abstract @Nullable PipelineRow nextRow();

    public final void forEachRow(RunContext context, Consumer<PipelineRow> consumer) {
        for (PipelineRow row = nextRow(); row != null; row = nextRow()) {
            context.interruption().check();
            consumer.accept(row);
        }
    }

    @Override
    public @Nullable RawDocument next() {
        PipelineRow row = nextRow();
        return row == null ? null : row.encode();
    }

    @Override
    public long skip(long count) {
        long skipped = 0;
        while (skipped < count && nextRow() != null) {
            skipped++;
        }
        return skipped;
    }

    @Override
    public void close() {
        input.close();
    }
}
