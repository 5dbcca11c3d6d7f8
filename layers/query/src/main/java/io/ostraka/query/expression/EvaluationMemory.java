package io.ostraka.query.expression;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.EncodedArray;
import io.ostraka.core.bson.EncodedDocument;
import io.ostraka.core.bson.EncodedValue;
import io.ostraka.core.bson.Views;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDecimal128;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for the values that one evaluation holds, and polls for interruption in proportion to the work done.
 * Accounting follows the call stack: an operator notes {@link #mark} first, and its result then replaces its operands.
 */
@NullMarked
sealed class EvaluationMemory implements AutoCloseable permits Evaluation {
    static final int ENTRY_HEAP_BYTES = 128;

    /** Finding a field can scan this many bytes in the time of one unit of work. */
    private static final int SCANNED_BYTES = 8;

    private static final int SMALL_OPERANDS = 64;
    private static final int WORK_BETWEEN_CHECKS = 4096;
    private static final int DECIMAL_WORK = 512;

    private static final int PAIR_HEAP_BYTES = 320;

    private final RunContext context;
    private @Nullable OperatorMemory memory;
    private long held;
    private long work;

    EvaluationMemory(RunContext context) {
        this.context = context;
    }

    long mark() {
        return held;
    }

    void holdTotal(long bytes) {
        held = bytes;
        if (memory == null && bytes >= OperatorMemory.STEP_BYTES) {
            memory = new OperatorMemory("An expression", context);
        }
        if (memory != null) {
            memory.hold(bytes);
        }
    }

    /** Releases everything since the mark except the result, and checks the result against the limits. */
    BsonValue keep(long mark, String operator, BsonValue result) {
        if (result instanceof BsonNumber
                || result instanceof BsonBoolean
                || result instanceof BsonDateTime
                || result instanceof BsonNull
                || result instanceof EncodedValue // Its bytes belong to the row.
                || (result instanceof BsonString text && text.getValue().length() < SMALL_OPERANDS)) {
            held = mark;
            // A function of decimals, such as $acos, can take milliseconds.
            addWork(result instanceof BsonDecimal128 ? DECIMAL_WORK : 1);
            return result;
        }
        ValueSize size = new ValueSize(operator).add(result);
        holdTotal(mark + size.heapBytes());
        addWork(size.bytes() / ValueSize.VALUE_BYTES);
        return result;
    }

    void addWork(long amount) {
        work += amount;
        if (work > WORK_BETWEEN_CHECKS) {
            work = 0;
            context.interruption().check();
        }
    }

    BsonValue read(PipelineRow row, int slot) {
        addWork(row.size() / SCANNED_BYTES);
        return row.get(slot);
    }

    /** Accounts for a visit to an array element, and for the value that it adds to a result, which may be missing. */
    void addElement(BsonValue added) {
        addWork(1);
        if (added instanceof BsonString text) {
            holdTotal(held + Views.OVERHEAD_BYTES + text.getValue().length());
        } else if (!Values.isMissing(added)) {
            holdTotal(held + (added instanceof BsonNumber ? 2 * ValueSize.VALUE_BYTES : Views.OVERHEAD_BYTES));
        }
    }

    /** Reserves the working memory of a function that is proportional to its arguments. */
    void beforeCalling(String function, BsonValue[] arguments) {
        long elements = 0;
        long characters = 0;
        long encoded = 0;
        for (BsonValue argument : arguments) {
            if (argument instanceof BsonString text) {
                characters += text.getValue().length();
            } else if (argument instanceof EncodedArray view) {
                encoded += view.raw().size();
            } else if (argument instanceof EncodedDocument view) {
                encoded += view.raw().size();
            } else if (argument instanceof BsonArray array) {
                elements += argument instanceof ConstantArray ? 0 : array.size();
            } else if (argument instanceof BsonDocument document) {
                elements += document.size();
            }
        }
        if (elements + characters + encoded / ValueSize.VALUE_BYTES >= SMALL_OPERANDS) {
            reserve(function, arguments, elements, characters, encoded);
        }
    }

    private void reserve(String function, BsonValue[] arguments, long elements, long characters, long encoded) {
        addWork(elements + (characters + encoded) / ValueSize.VALUE_BYTES);
        long perElement = switch (function) {
            case "$objectToArray" -> PAIR_HEAP_BYTES;
            case "$setUnion", "$setIntersection", "$setDifference", "$setEquals", "$setIsSubset" -> ENTRY_HEAP_BYTES;
            case "$size",
                    "$isArray",
                    "$in",
                    "$arrayElemAt",
                    "$first",
                    "$last",
                    "$indexOfArray",
                    "$getField",
                    "$type",
                    "$bsonSize",
                    "$sum",
                    "$avg",
                    "$min",
                    "$max",
                    "$eq",
                    "$ne" -> 0;
            default -> Long.BYTES;
        };
        long bytes = elements * perElement + 2 * characters;
        for (int i = 0; i < arguments.length && perElement > 0; i++) {
            if (arguments[i] instanceof EncodedValue view) {
                bytes += Decoding.announce(view.partsHeapBytes()) + perElement * view.size();
            }
        }
        holdTotal(held + bytes);
    }

    @Override
    public void close() {
        if (memory != null) {
            memory.close();
        }
    }
}
