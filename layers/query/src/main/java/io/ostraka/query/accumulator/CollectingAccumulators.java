package io.ostraka.query.accumulator;

import static io.ostraka.core.error.ErrorCode.location;
import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.Views;
import io.ostraka.core.key.KeyString;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.value.Values;
import java.util.LinkedHashMap;
import java.util.Map;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Accumulators that keep many values. */
@NullMarked
public final class CollectingAccumulators {
    private CollectingAccumulators() {}

    public static final class Push extends RetainingAccumulator {
        private final BsonArray values = new BsonArray();

        Push() {
            super("$push");
        }

        @Override
        public void add(BsonValue value) {
            if (!Values.isMissing(value)) {
                values.add(value);
                size.add(value);
            }
        }

        @Override
        public BsonValue result() {
            return values;
        }

        @Override
        public BsonDocument partial() {
            return new BsonDocument("v", values);
        }

        @Override
        public void combine(BsonDocument partial) {
            partial.getArray("v").forEach(value -> add(Views.detach(value)));
        }
    }

    static final class AddToSet extends RetainingAccumulator {
        private final Map<KeyString, BsonValue> values = new LinkedHashMap<>();
        private final Collation collation;

        AddToSet(Collation collation) {
            super("$addToSet");
            this.collation = collation;
        }

        @Override
        public void add(BsonValue value) {
            if (!Values.isMissing(value)) {
                KeyString key = collation.key(value);
                if (values.putIfAbsent(key, value) == null) {
                    size.add(value).grow(0, ENTRY_BYTES + (long) key.bytes().length);
                }
            }
        }

        @Override
        public BsonValue result() {
            return new BsonArray(java.util.List.copyOf(values.values()));
        }

        @Override
        public BsonDocument partial() {
            return new BsonDocument("v", result());
        }

        @Override
        public void combine(BsonDocument partial) {
            partial.getArray("v").forEach(this::add);
        }
    }

    static final class MergeObjects extends RetainingAccumulator {
        private final BsonDocument merged = new BsonDocument();

        MergeObjects() {
            super("$mergeObjects");
        }

        @Override
        public void add(BsonValue value) {
            if (Values.isNullish(value)) {
                return;
            }
            if (!value.isDocument()) {
                throw location(
                        5911200,
                        "$mergeObjects requires object inputs, but input %s is of type %s",
                        Values.show(value),
                        Values.typeName(value));
            }
            value.asDocument().forEach((name, field) -> {
                BsonValue replaced = merged.put(name, Views.detach(field));
                if (replaced == null) {
                    size.grow(name.length(), ENTRY_BYTES);
                } else {
                    size.remove(replaced);
                }
                size.add(field);
            });
        }

        @Override
        public BsonValue result() {
            return merged;
        }

        @Override
        public BsonDocument partial() {
            return new BsonDocument("v", merged);
        }

        @Override
        public void combine(BsonDocument partial) {
            add(requireNonNull(partial.get("v")));
        }
    }
}
