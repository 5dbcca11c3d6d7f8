package io.ostraka.query.expression;

import io.ostraka.core.bson.CompactValues;
import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.value.ValueSize;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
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
final class EvaluationMemory implements AutoCloseable {
    /** Decoding a smaller document takes little memory, so it is not measured. */
    private static final int SMALL_DOCUMENT_BYTES = 32 << 10;

    private static final int SMALL_OPERANDS = 64;
    private static final int WORK_BETWEEN_CHECKS = 4096;
    private static final int DECIMAL_WORK = 512;
    private static final int ENTRY_HEAP_BYTES = 128;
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
                || (result instanceof BsonString text && text.getValue().length() < SMALL_OPERANDS)) {
            held = mark;
            // A function of decimals, such as $acos, can take milliseconds.
            addWork(result.isDecimal128() ? DECIMAL_WORK : 1);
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

    void beforeDecoding(RawDocument document) {
        if (document.size() > SMALL_DOCUMENT_BYTES) {
            holdTotal(held + Decoding.announce(Decoding.heapBytes(document, false)));
            addWork(WORK_BETWEEN_CHECKS);
        }
    }

    void beforeDecoding(RawDocument document, FieldPath path) {
        if (document.size() > SMALL_DOCUMENT_BYTES) {
            // Finding a field can scan the whole document, even if its value is small or missing.
            context.interruption().check();
            long bytes = Decoding.announce(decodedBytes(document, path, 0));
            holdTotal(held + bytes);
        }
    }

    private static long decodedBytes(RawDocument document, FieldPath path, int part) {
        RawCursor found = document.find(path.part(part));
        if (found == null) {
            return 0;
        }
        if (part == path.length() - 1) {
            return CompactValues.heapBytes(found);
        }
        if (!found.isArray()) {
            return found.isDocument() ? decodedBytes(found.document(), path, part + 1) : 0;
        }
        long total = 0;
        for (RawCursor element = found.document().cursor(); element.next(); ) {
            total += element.isDocument() ? decodedBytes(element.document(), path, part + 1) : 0;
        }
        return total;
    }

    /** Reserves the working memory of a function that is proportional to its arguments. */
    void beforeCalling(String function, BsonValue[] arguments) {
        long elements = 0;
        long characters = 0;
        for (BsonValue argument : arguments) {
            if (argument instanceof BsonArray array) {
                elements += array.size();
            } else if (argument instanceof BsonDocument document) {
                elements += document.size();
            } else if (argument instanceof BsonString text) {
                characters += text.getValue().length();
            }
        }
        if (elements + characters < SMALL_OPERANDS) {
            return;
        }
        addWork(elements + characters / ValueSize.VALUE_BYTES);
        long perElement = switch (function) {
            case "$objectToArray" -> PAIR_HEAP_BYTES;
            case "$setUnion", "$setIntersection", "$setDifference", "$setEquals", "$setIsSubset" -> ENTRY_HEAP_BYTES;
            case "$size", "$isArray", "$in", "$arrayElemAt", "$first", "$last" -> 0;
            default -> Long.BYTES;
        };
        holdTotal(held + elements * perElement + 2 * characters);
    }

    @Override
    public void close() {
        if (memory != null) {
            memory.close();
        }
    }
}
