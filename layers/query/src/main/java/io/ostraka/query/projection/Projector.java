package io.ostraka.query.projection;

import io.ostraka.core.bson.EncodedValue;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Views;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.projection.Projection.Branch;
import io.ostraka.query.projection.Projection.Mode;
import io.ostraka.query.projection.Projection.Node;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.PipelineRow.FieldWriter;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A prepared projection. It changes a row's top-level fields, and rebuilds only the subdocuments that it names. Thread-safe. */
@NullMarked
public final class Projector {
    private static final int FEW_FIELDS = 16;

    /** What a projection does to one field of a document. */
    private interface Action {
        /** Returns the new value as a {@link RawCursor}, {@link BsonValue} or {@link FieldWriter}, or null to leave the field as it is. */
        @Nullable
        Object apply(PipelineRow row, Run run);
    }

    /** {@code appended} is set if the field goes behind the kept ones, wherever it was. */
    private record Field(String name, int slot, boolean appended, Action action) {}

    /** The actions on the fields of one document, whose rows have these slots. {@code depth} counts it and the levels below. */
    private record Level(Slots slots, List<Field> fields, BitSet kept, boolean computes, int depth) {
        /** Sharing has a cost at each level, so a deep path pays off only for a larger value. Others are copied in one pass. */
        private boolean isWorthSharing(long bytes) {
            return bytes >= (long) Views.LARGE_BYTES * depth;
        }
    }

    private final boolean keepsOthers;
    private final Slots slots;
    private final RunContext context;
    private final Level top;
    private @Nullable PositionalProjection positional;

    private Projector(Projection projection, Filter filter, Slots slots, RunContext context) {
        this.keepsOthers = projection.mode() == Mode.EXCLUSION;
        this.slots = slots;
        this.context = context;
        top = prepare(projection.root(), slots, new StringBuilder(), filter);
    }

    /** Prepares a projection for documents. A positional projection shows what {@code filter} matches. */
    public static Projector of(Projection projection, Filter filter, RunContext context) {
        return new Projector(projection, filter, new Slots(), context);
    }

    /** Prepares a stage's projection for rows with these slots. */
    public static Projector of(Projection projection, Slots slots, RunContext context) {
        return new Projector(projection, Filter.And.EVERYTHING, slots, context);
    }

    private Level prepare(Branch branch, Slots own, StringBuilder path, Filter filter) {
        List<Field> fields = new ArrayList<>();
        BitSet kept = new BitSet();
        boolean computes = false;
        int depth = 1;
        for (Map.Entry<String, Node> entry : branch.fields().entrySet()) {
            String name = entry.getKey();
            Node node = entry.getValue();
            int slot = own.of(name);
            int outer = path.length();
            kept.set(slot);
            Action action = switch (node) {
                case Projection.Keep _ -> null;
                case Projection.Drop _ -> (_, _) -> Values.MISSING;
                case Projection.Computed(var expression) -> {
                    computes = true;
                    Evaluator value = new Evaluator(expression, slots, context);
                    yield (_, run) -> value.view(run.root);
                }
                case Projection.Slice slice -> (row, run) -> run.inNestedArray ? null : slice(row.find(slot), slice);
                case Projection.FirstMatch(var elements) -> {
                    DocumentTest test = FilterCompiler.compile(elements, context);
                    yield (row, _) -> firstMatch(name, row.find(slot), test);
                }
                case Projection.Positional _ -> {
                    positional = new PositionalProjection(FieldPath.of(path + name), filter, context);
                    yield null;
                }
                case Branch inner -> {
                    Level below = prepare(inner, new Slots(), path.append(name).append('.'), filter);
                    computes |= below.computes;
                    depth = Math.max(depth, below.depth + 1);
                    yield (row, run) -> run.branch(name, row, slot, below);
                }
            };
            path.setLength(outer);
            if (action != null) {
                boolean added = node instanceof Projection.Computed || node instanceof Projection.FirstMatch;
                fields.add(new Field(name, slot, added && !keepsOthers, action));
            }
        }
        return new Level(own, fields, kept, computes, depth);
    }

    public RawDocument apply(RawDocument document) {
        PipelineRow root = new PipelineRow(slots, document);
        PipelineRow row = positional == null ? root : new PipelineRow(slots, positional.narrow(document));
        return apply(row, root).encode();
    }

    /** Returns the projected row. The argument must not be used afterwards. */
    public PipelineRow apply(PipelineRow row) {
        return apply(row, row);
    }

    private PipelineRow apply(PipelineRow row, PipelineRow root) {
        try (Run run = new Run(root)) {
            run.change(row, top);
            if (row.size() <= ValueSize.MAX_BYTES || !top.computes) {
                return row;
            }
            // The estimate includes replaced fields, which encoding releases.
            PipelineRow encoded = row.encoded();
            PipelineRow.checkSize(encoded.size(), top.fields.getLast().name);
            return encoded;
        }
    }

    private static @Nullable RawCursor slice(@Nullable RawCursor field, Projection.Slice slice) {
        if (field == null || !field.isArray()) {
            return null;
        }
        int count = field.document().count();
        int from = slice.skip() < 0 ? Math.max(0, count + slice.skip()) : Math.min(slice.skip(), count);
        long to = Math.min(count, (long) from + slice.limit());
        RawBuilder out = new RawBuilder().openArray("");
        RawCursor each = field.document().cursor();
        for (int i = 0; i < to && each.next(); i++) {
            if (i >= from) {
                out.value(Integer.toString(i - from), each);
            }
        }
        return out.buildValue();
    }

    private Object firstMatch(String name, @Nullable RawCursor field, DocumentTest test) {
        context.interruption().check();
        if (field != null && field.isArray()) {
            for (RawCursor each = field.document().cursor(); each.next(); ) {
                context.interruption().check();
                RawBuilder alone =
                        new RawBuilder(each.elementSize() + 64).openArray(name).value("0", each);
                if (test.test(alone.buildShortLived())) {
                    return alone.buildValue();
                }
            }
        }
        return Values.MISSING;
    }

    /** One row's projection. */
    private final class Run implements AutoCloseable {
        private final PipelineRow root;
        private final OperatorMemory memory = new OperatorMemory("A projection", context);

        /** The size of the computed values, which grows with each array element that receives one. */
        private long computedBytes;

        /** Whether the current value is below an array directly within another, where {@code $slice} does not reach. */
        private boolean inNestedArray;

        /** Whether the current row is a subdocument that goes straight into the builder of a field above it. */
        private boolean writing;

        private Run(PipelineRow root) {
            this.root = root;
        }

        private void change(PipelineRow row, Level level) {
            // Every expression sees the row as it was before the stage.
            @Nullable Object[] values = new Object[level.fields.size()];
            long[] sizes = new long[values.length];
            for (int i = 0; i < values.length; i++) {
                if (i > 0 && i % FEW_FIELDS == 0) {
                    context.interruption().check();
                }
                Field field = level.fields.get(i);
                values[i] = field.action.apply(row, this);
                if (values[i] instanceof BsonValue value && !Values.isMissing(value)) {
                    sizes[i] = measure(value, level);
                    computedBytes += sizes[i];
                    memory.holdIfLarge(OperatorMemory.ENCODING_COPIES * computedBytes);
                    // Decoded values take many times their encoded size, so a row holds only small ones.
                    if (!(value instanceof EncodedValue)
                            && root.size() + computedBytes > MemoryAccount.EXEMPT_BYTES
                            && !(root.sharesValues()
                                    && new ValueSize("An expression").add(value).isMostlyShared())) {
                        RawCursor encoded = RawCursor.of(value);
                        computedBytes += encoded.valueSize() - sizes[i];
                        values[i] = encoded;
                    }
                    PipelineRow.checkSize(computedBytes, field.name);
                }
            }
            if (!keepsOthers) {
                row.retain(level.kept);
            }
            for (int i = 0; i < values.length; i++) {
                int slot = level.fields.get(i).slot;
                if (level.fields.get(i).appended || (values[i] instanceof BsonValue value && Values.isMissing(value))) {
                    row.remove(slot);
                }
                if (values[i] instanceof RawCursor value) {
                    row.set(slot, value);
                } else if (values[i] instanceof FieldWriter writer) {
                    row.set(slot, writer);
                } else if (values[i] instanceof BsonValue value && !Values.isMissing(value)) {
                    row.set(slot, value, sizes[i]);
                }
            }
        }

        /** Estimates a value's encoded size. It checks the depth of one that is nested, because stages can repeat that. */
        @SuppressWarnings("ReferenceEquality")
        private long measure(BsonValue value, Level level) {
            if (value instanceof BsonNumber) {
                return ValueSize.VALUE_BYTES;
            }
            long bytes = value instanceof EncodedValue && level == top
                    ? 0
                    : new ValueSize("An expression").add(value).bytes();
            return value instanceof EncodedValue view ? view.raw().size() : bytes;
        }

        private @Nullable Object branch(String name, PipelineRow row, int slot, Level below) {
            if (row.sharesValues()
                    && below.isWorthSharing(row.sizeOf(slot))
                    && row.get(slot) instanceof BsonDocument large) {
                BsonDocument fields = Views.shallowCopy(large);
                if (fields != null) {
                    return changed(PipelineRow.sharing(below.slots, fields, RawDocument.EMPTY), below);
                }
            }
            RawCursor field = row.find(slot);
            if (row.sharesValues()
                    && below.computes
                    && below.isWorthSharing(root.size())
                    && (field == null || !field.isArray())) {
                // A computed value can be a large one of the row.
                PipelineRow inner = row.below(
                        below.slots, field != null && field.isDocument() ? field.document() : RawDocument.EMPTY);
                return changed(inner, below);
            }
            if (!reaches(field, below)) {
                return keepsOthers ? null : Values.MISSING;
            }
            if (writing) {
                // A builder for each level would copy the innermost values once for each.
                return (FieldWriter) (out, own) -> write(out, own, field, below, own);
            }
            int size = field == null ? 64 : field.valueSize() + 32;
            RawBuilder out = new RawBuilder((int) Math.min(size, keepsOthers ? OperatorMemory.STEP_BYTES : 1024));
            writing = true;
            write(out, "", field, below, name);
            writing = false;
            return out.buildValue();
        }

        /** Returns a projected subdocument. The caller counts its size, which includes that of its computed values. */
        private BsonValue changed(PipelineRow inner, Level below) {
            long before = computedBytes;
            change(inner, below);
            computedBytes = before;
            return inner.whole();
        }

        private static boolean reaches(@Nullable RawCursor value, Level below) {
            return below.computes || (value != null && (value.isDocument() || value.isArray()));
        }

        /** Appends a projected subdocument or array under {@code name}. Errors name {@code field}. */
        private void write(RawBuilder out, String name, @Nullable RawCursor value, Level below, String field) {
            if (value == null || !value.isArray()) {
                PipelineRow row = new PipelineRow(
                        below.slots, value != null && value.isDocument() ? value.document() : RawDocument.EMPTY);
                change(row, below);
                row.writeTo(out.openDocument(name));
                if (below.computes) {
                    memory.holdIfLarge(OperatorMemory.ENCODING_COPIES * Math.max(computedBytes, out.size()));
                    PipelineRow.checkSize(out.size(), field);
                }
                out.close();
                return;
            }
            out.openArray(name);
            int position = 0;
            for (RawCursor element = value.document().cursor(); element.next(); ) {
                if (below.slots.count() > FEW_FIELDS) {
                    context.interruption().check();
                }
                if (reaches(element, below)) {
                    boolean outer = inNestedArray;
                    inNestedArray |= element.isArray();
                    write(out, Integer.toString(position++), element, below, field);
                    inNestedArray = outer;
                } else if (keepsOthers) {
                    out.value(Integer.toString(position++), element);
                }
            }
            out.close();
        }

        @Override
        public void close() {
            memory.close();
        }
    }
}
