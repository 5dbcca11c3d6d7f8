package io.ostraka.core.bson;

import java.util.AbstractSet;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A decoded document in which a name occurs more than once. Iteration and encoding see every field, in order. Access by
 * name sees the first occurrence, as {@link RawDocument#find} does. The collection views are read-only.
 */
@NullMarked
final class RepeatedFields extends BsonDocument {
    private static final long serialVersionUID = 1;

    /** Makes the keys of later occurrences unique; a BSON name cannot contain it. */
    private static final char SEPARATOR = '\0';

    /** Appends a field even if its name is taken. */
    void add(String name, BsonValue value) {
        put(containsKey(name) ? name + SEPARATOR + size() : name, value);
    }

    @Override
    public Set<Map.Entry<String, BsonValue>> entrySet() {
        Set<Map.Entry<String, BsonValue>> stored = super.entrySet();
        return new AbstractSet<>() {
            @Override
            public Iterator<Map.Entry<String, BsonValue>> iterator() {
                return stored.stream()
                        .map(field -> Map.entry(name(field.getKey()), field.getValue()))
                        .iterator();
            }

            @Override
            public int size() {
                return stored.size();
            }
        };
    }

    private static String name(String key) {
        int end = key.indexOf(SEPARATOR);
        return end < 0 ? key : key.substring(0, end);
    }

    @Override
    public Set<String> keySet() {
        Set<String> names = new LinkedHashSet<>();
        super.keySet().forEach(key -> names.add(name(key)));
        return Collections.unmodifiableSet(names);
    }

    @Override
    public @Nullable BsonValue remove(Object name) {
        BsonValue removed = super.remove(name);
        List<Map.Entry<String, BsonValue>> rest = List.copyOf(entrySet());
        clear();
        rest.forEach(field -> add(field.getKey(), field.getValue()));
        return removed;
    }

    @Override
    public BsonDocument clone() {
        return RawDocument.of(this).toBson();
    }
}
