package io.ostraka.query.expression;

import io.ostraka.query.run.RunContext;
import io.ostraka.query.value.ValueSize;
import org.bson.BsonArray;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Builds the result of a function that can be much larger than its arguments, within the memory limits. */
@NullMarked
final class BoundedArray implements AutoCloseable {
    private final BsonArray values = new BsonArray();
    private final ValueSize size;
    private final EvaluationMemory memory;

    BoundedArray(String function, RunContext context) {
        size = new ValueSize(function);
        memory = new EvaluationMemory(context);
    }

    void add(BsonValue value) {
        memory.holdTotal(size.add(value).heapBytes());
        memory.addWork(1);
        values.add(value);
    }

    BsonArray values() {
        return values;
    }

    @Override
    public void close() {
        memory.close();
    }
}
