package io.ostraka.query.accumulator;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.core.script.Script;
import io.ostraka.core.script.Scripts;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The reduce step of {@code mapReduce}. Its inputs and its partial results are <code>{k, v}</code> pairs. */
@NullMarked
public final class ReduceAccumulator implements Accumulator {
    /** Takes <code>{body, ostrakaScope, input}</code>. */
    public static final String NAME = "$ostrakaReduce";

    /** More values of one key are reduced early, so that a call stays within the sandbox's memory and time. */
    private static final long MAX_PENDING_HEAP_BYTES = 4 << 20;

    private final Script reduce;
    private final List<BsonValue> values = new ArrayList<>();
    private final ValueSize size = new ValueSize("mapReduce");
    private BsonValue key = BsonNull.VALUE;
    private long reducedHeapBytes;

    public ReduceAccumulator(Script reduce) {
        this.reduce = reduce;
    }

    @Override
    public void add(BsonValue input) {
        if (!(input instanceof BsonDocument pair) || !pair.containsKey("k")) {
            throw BAD_VALUE.because("%s needs an emitted key and value", NAME);
        }
        // A batch grows with the reduced value, so that collecting the values takes linear time.
        if (size.heapBytes() - reducedHeapBytes > Math.max(MAX_PENDING_HEAP_BYTES, reducedHeapBytes / 4)) {
            BsonValue reduced = result();
            values.clear();
            values.add(reduced);
            reducedHeapBytes = size.clear().add(reduced).heapBytes();
        }
        key = values.isEmpty() ? pair.get("k") : key;
        values.add(pair.get("v", Values.MISSING));
        size.add(values.getLast());
    }

    /** As in MongoDB, the function gets the latest value first, and is called for a single value too. */
    @Override
    public BsonValue result() {
        return Scripts.sandbox().call(reduce, List.of(key, new BsonArray(values.reversed())));
    }

    @Override
    public BsonDocument partial() {
        return new BsonDocument("k", key).append("v", result());
    }

    @Override
    public void combine(BsonDocument partial) {
        add(partial);
    }

    @Override
    public long bytes() {
        return size.bytes();
    }

    @Override
    public long heapBytes() {
        return size.heapBytes();
    }
}
