package io.ostraka.query.filter;

import io.ostraka.core.bson.ValueOrder;
import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The values of an {@code $in} as the client wrote them. All bounds and matchers share one sorted copy. Thread-safe. */
@NullMarked
final class Operands extends AbstractList<BsonValue> implements RandomAccess {
    private final List<BsonValue> values;
    private volatile @Nullable List<BsonValue> sorted;

    Operands(List<BsonValue> values) {
        this.values = List.copyOf(values);
    }

    @Override
    public BsonValue get(int index) {
        return values.get(index);
    }

    @Override
    public int size() {
        return values.size();
    }

    List<BsonValue> sorted() {
        List<BsonValue> result = sorted;
        if (result == null) {
            result = values.stream().sorted(ValueOrder.ORDER).toList();
            sorted = result;
        }
        return result;
    }
}
