package io.ostraka.query.group;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Views;
import io.ostraka.query.accumulator.Accumulator;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.Values;
import java.util.List;
import java.util.Set;
import org.bson.BsonInvalidOperationException;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The accumulators of one group, and their encoded forms. Not thread-safe. */
@NullMarked
final class GroupState {

    private static final byte[] NO_KEY = {};
    private static final int FEW_ACCUMULATORS = 4;
    /** The documents of a {@code $push} stay encoded, which takes a fraction of the heap. The others keep only numbers. */
    private static final Set<String> COMBINING_VIEWS = Set.of("$push", "$sum", "$count", "$avg");

    private static final Set<String> PICKING = Set.of("$first", "$last");

    final BsonValue id;
    final Accumulator[] accumulators;

    /** The encoded ID and its hash, which {@link GroupTable} sets. */
    byte[] key = NO_KEY;

    int hash;
    long accountedBytes;
    long accountedHeapBytes;

    private final List<Stage.Accumulated> fields;

    GroupState(BsonValue id, List<Stage.Accumulated> fields, RunContext context) {
        this.id = id;
        this.fields = fields;
        accumulators = new Accumulator[fields.size()];
        for (int i = 0; i < accumulators.length; i++) {
            accumulators[i] = AccumulatedFields.make(fields.get(i), id, context);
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

    void add(PipelineRow row, AccumulatedFields inputs, RunContext context) {
        if (accumulators.length <= FEW_ACCUMULATORS) {
            for (int i = 0; i < accumulators.length; i++) {
                inputs.add(i, accumulators[i], row);
            }
            return;
        }
        // The caller accounts for the group only after each accumulator has taken its copy of the input.
        try (OperatorMemory memory = new OperatorMemory("$group", context)) {
            long added = 0;
            for (int i = 0; i < accumulators.length; i++) {
                added -= accumulators[i].heapBytes();
                inputs.add(i, accumulators[i], row);
                added += accumulators[i].heapBytes();
                memory.holdIfLarge(OperatorMemory.ENCODING_COPIES * added);
            }
        }
    }

    /** Merges a {@link #partial} whose values follow those added so far. */
    void combine(RawDocument partial) {
        for (int i = 0; i < accumulators.length; i++) {

            String name = fields.get(i).name();
            BsonValue gathered = COMBINING_VIEWS.contains(fields.get(i).kind().name())
                    ? Views.of(partial).get(name)
                    : partial.get(name);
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
            builder.put(fields.get(i).name(), accumulators[i].partial());
        }
        return builder.build();
    }

    RawDocument result() {
        RawBuilder builder = new RawBuilder(128).put("_id", id);
        for (int i = 0; i < accumulators.length; i++) {
            BsonValue value = accumulators[i].result();
            if (!Values.isMissing(value)) {
                builder.put(fields.get(i).name(), value);
            }
        }
        return builder.build();
    }
}
