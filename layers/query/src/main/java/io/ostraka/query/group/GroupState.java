package io.ostraka.query.group;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.accumulator.Accumulator;
import io.ostraka.query.accumulator.DocumentPush;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.Scope;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.Values;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonInvalidOperationException;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The accumulators of one group, and their encoded forms. Not thread-safe. */
@NullMarked
final class GroupState {
    private static final Expression ROOT = new Expression.Variable("ROOT", Optional.empty());

    private static final int FEW_ACCUMULATORS = 4;
    private static final Set<String> PICKING = Set.of("$first", "$last");

    final BsonValue id;
    final Accumulator[] accumulators;
    long accountedBytes;
    long accountedHeapBytes;

    private final List<Stage.Accumulated> fields;

    GroupState(BsonValue id, List<Stage.Accumulated> fields, RunContext context) {
        this.id = id;
        this.fields = fields;
        accumulators = new Accumulator[fields.size()];
        for (int i = 0; i < accumulators.length; i++) {
            Stage.Accumulated field = fields.get(i);
            accumulators[i] = isPush(field) && field.input().equals(ROOT)
                    ? new DocumentPush()
                    : AccumulatedFields.make(field, id, context);
        }
    }

    static boolean isPush(Stage.Accumulated field) {
        return field.kind().name().equals("$push");
    }

    /** Whether the state stays small, however many values are added. */
    boolean isSmall() {
        for (int i = 0; i < accumulators.length; i++) {
            if (!accumulators[i].isSmall()
                    && !PICKING.contains(fields.get(i).kind().name())) {
                return false;
            }
        }
        return true;
    }

    long bytes() {
        long bytes = 0;
        for (Accumulator accumulator : accumulators) {
            bytes += accumulator.bytes();
        }
        return bytes;
    }

    long heapBytes() {
        long bytes = 0;
        for (Accumulator accumulator : accumulators) {
            bytes += accumulator.heapBytes();
        }
        return bytes;
    }

    void add(RawDocument document, Scope scope) {
        if (accumulators.length <= FEW_ACCUMULATORS) {
            for (int i = 0; i < accumulators.length; i++) {
                add(i, document, scope);
            }
            return;
        }
        // The caller accounts for the group only after each accumulator has taken its copy of the input.
        try (OperatorMemory memory = new OperatorMemory("$group", scope.context())) {
            long added = 0;
            for (int i = 0; i < accumulators.length; i++) {
                added -= accumulators[i].heapBytes();
                add(i, document, scope);
                added += accumulators[i].heapBytes();
                memory.holdIfLarge(OperatorMemory.ENCODING_COPIES * added);
            }
        }
    }

    private void add(int field, RawDocument document, Scope scope) {
        if (accumulators[field] instanceof DocumentPush push) {
            push.add(document);
        } else {
            AccumulatedFields.add(fields.get(field), accumulators[field], document, scope);
        }
    }

    /** Merges a {@link #partial} whose values follow those added so far. */
    void combine(RawDocument partial) {
        for (int i = 0; i < accumulators.length; i++) {
            if (accumulators[i] instanceof DocumentPush push) {
                combine(push, partial.find(fields.get(i).name()));
                continue;
            }
            BsonValue gathered = partial.get(fields.get(i).name());
            if (gathered == null || !gathered.isDocument()) {
                throw notPartial();
            }
            try {
                accumulators[i].combine(gathered.asDocument());
            } catch (BsonInvalidOperationException | NumberFormatException | NullPointerException e) {
                throw notPartial(); // A client can run the merging half on arbitrary documents.
            }
        }
    }

    private static void combine(DocumentPush push, @Nullable RawCursor state) {
        RawCursor values =
                state != null && state.isDocument() ? state.document().find("v") : null;
        if (values == null || !values.isArray()) {
            throw notPartial();
        }
        for (RawCursor value = values.document().cursor(); value.next(); ) {
            if (!value.isDocument()) {
                throw notPartial();
            }
            push.add(value.document());
        }
    }

    static BsonValue idOf(RawDocument partial) {
        BsonValue id = partial.get("_id");
        if (id == null) {
            throw notPartial();
        }
        return id;
    }

    private static RuntimeException notPartial() {
        return BAD_VALUE.because("A merging $group received documents that are not partial group results");
    }

    RawDocument partial() {
        RawBuilder builder = new RawBuilder().put("_id", id);
        for (int i = 0; i < accumulators.length; i++) {
            if (accumulators[i] instanceof DocumentPush push) {
                push.putPartial(builder, fields.get(i).name());
            } else {
                builder.put(fields.get(i).name(), accumulators[i].partial());
            }
        }
        return builder.build();
    }

    RawDocument result() {
        RawBuilder builder = new RawBuilder().put("_id", id);
        for (int i = 0; i < accumulators.length; i++) {
            if (accumulators[i] instanceof DocumentPush push) {
                push.putResult(builder, fields.get(i).name());
                continue;
            }
            BsonValue value = accumulators[i].result();
            if (!Values.isMissing(value)) {
                builder.put(fields.get(i).name(), value);
            }
        }
        return builder.build();
    }
}
