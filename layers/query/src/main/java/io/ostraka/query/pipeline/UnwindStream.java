package io.ostraka.query.pipeline;

import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RowStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.FieldSetter;
import io.ostraka.query.stage.Stage;
import java.util.function.BooleanSupplier;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Returns one row for each element of an array. Any other value counts as its only element. */
@NullMarked
final class UnwindStream extends RowStream {
    private static final int CHECK_INTERVAL = 64;
    private static final long NO_POSITION = -1;

    private final Stage.Unwind unwind;
    private final RowStream input;
    private final BooleanSupplier continues;
    private final RunContext context;
    private final OperatorMemory memory;
    private final int slot;
    private final FieldSetter array;
    private final @Nullable FieldSetter index;
    private @Nullable PipelineRow parent;
    private @Nullable RawCursor elements;
    private long position;
    private int arrayBytes;

    /** {@code continues} reports whether the array of the input's last row continues that of the row before. */
    UnwindStream(Stage.Unwind unwind, RowStream input, BooleanSupplier continues, RunContext context) {
        super(input.slots(), input);
        this.context = context;
        this.memory = new OperatorMemory("$unwind", context);
        this.continues = continues;
        this.unwind = unwind;
        this.input = input;
        slot = input.slots().of(unwind.path().first());
        array = new FieldSetter(unwind.path(), input.slots());
        index = unwind.indexField()
                .map(path -> new FieldSetter(path, input.slots()))
                .orElse(null);
    }

    @Override
    public @Nullable PipelineRow nextRow() {
        while (true) {
            if (parent != null && elements != null && elements.next()) {
                if (position % CHECK_INTERVAL == 0) {
                    context.interruption().check();
                }
                return numbered(replaced(new PipelineRow(parent), elements.copy()), position++);
            }
            parent = null;
            elements = null;
            memory.close();
            PipelineRow row = input.nextRow();
            if (row == null) {
                return null;
            }
            RawCursor found = row.find(slot, unwind.path());
            for (int i = 1; i < unwind.path().length() && found != null; i++) {
                found = found.isDocument() ? found.document().find(unwind.path().part(i)) : null;
            }
            arrayBytes = found == null ? 0 : found.valueSize();
            if (found == null || found.typeByte() == 0x0A || found.typeByte() == 0x06) {
                if (unwind.keepsEmpty()) {
                    return numbered(row, NO_POSITION);
                }
            } else if (!found.isArray()) {
                return numbered(row, NO_POSITION);
            } else if (!found.document().isEmpty()) {
                memory.hold(row.size() + row.slotArrayBytes());
                parent = row;
                elements = found.document().cursor();
                position = continues.getAsBoolean() ? position : 0;
            } else if (unwind.keepsEmpty()) {
                return numbered(replaced(row, null), NO_POSITION);
            }
        }
    }

    /** Replaces the array by one element, or removes it. */
    private PipelineRow replaced(PipelineRow row, @Nullable RawCursor element) {
        if (unwind.path().length() > 1) {
            if (array.setSharing(row, element, arrayBytes)) {
                return row;
            }
            RawCursor outer = requireNonNull(row.find(slot));
            // Each element of a large array must not take as much memory as all of them.
            RawBuilder out =
                    new RawBuilder(outer.valueSize() - arrayBytes + (element == null ? 0 : element.valueSize()) + 8);
            writeReplaced(out.openDocument(""), outer.document(), 1, element);
            row.set(slot, out.buildValue());
        } else if (element != null) {
            row.set(slot, element);
        } else {
            row.remove(slot);
        }
        return row;
    }

    private void writeReplaced(RawBuilder out, RawDocument level, int part, @Nullable RawCursor element) {
        FieldPath path = unwind.path();
        for (RawCursor field = level.cursor(); field.next(); ) {
            boolean last = part == path.length() - 1;
            if (!field.nameEquals(path.part(part)) || (!last && !field.isDocument())) {
                out.element(field);
            } else if (!last) {
                writeReplaced(out.openDocument(path.part(part)), field.document(), part + 1, element);
                out.close();
            } else if (element != null) {
                out.value(path.last(), element);
            }
        }
    }

    private PipelineRow numbered(PipelineRow row, long number) {
        if (index != null) {
            index.set(row, RawCursor.of(number == NO_POSITION ? BsonNull.VALUE : new BsonInt64(number)));
        }
        return row;
    }

    @Override
    public void close() {
        memory.close();
        super.close();
    }
}
