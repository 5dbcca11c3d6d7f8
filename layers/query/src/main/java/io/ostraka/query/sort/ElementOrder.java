package io.ostraka.query.sort;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.value.Values;
import java.util.Comparator;
import java.util.Map;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Orders the elements of an array. Unlike {@link SortPattern}, it compares a field that holds an array as a whole. */
@NullMarked
public final class ElementOrder {
    private ElementOrder() {}

    /** Creates the order for a validated specification: 1, -1, or a document of paths with those values. */
    public static Comparator<BsonValue> of(BsonValue specification, Collation collation) {
        if (!(specification instanceof BsonDocument fields)) {
            return Values.toDouble(specification) < 0 ? collation.order().reversed() : collation.order();
        }
        Comparator<BsonValue> order = (_, _) -> 0;
        for (Map.Entry<String, BsonValue> field : fields.entrySet()) {
            FieldPath path = FieldPath.of(field.getKey());
            order = order.thenComparing(element -> valueAt(element, path), of(field.getValue(), collation));
        }
        return order;
    }

    private static BsonValue valueAt(BsonValue element, FieldPath path) {
        BsonValue value = element;
        for (int i = 0; i < path.length(); i++) {
            int index = path.index(i);
            if (value instanceof BsonDocument document) {
                value = document.get(path.part(i), BsonNull.VALUE);
            } else if (i > 0 && value instanceof BsonArray array && index >= 0 && index < array.size()) {
                value = array.get(index);
            } else {
                return BsonNull.VALUE;
            }
        }
        return value;
    }
}
