package io.ostraka.core.bson;

import java.lang.ref.WeakReference;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A view of a document. Iteration sees every occurrence of a repeated name, lookup the first. */
@NullMarked
public final class EncodedDocument extends BsonDocument implements EncodedValue {
    private static final long serialVersionUID = 1;
    private static final int READS_BEFORE_INDEXING = 16;

    private final transient RawDocument raw;
    private transient @Nullable Views largeParts;
    private transient @Nullable FieldLookup lookup;
    private transient int reads;

    private transient Views.@Nullable Extent extent;
    private transient @Nullable WeakReference<EncodedDocument> detached;

    EncodedDocument(RawDocument raw) {
        this.raw = raw;
    }

    @Override
    public RawDocument raw() {
        return raw;
    }

    @Override
    public Views.Extent extent() {
        if (extent == null) {
            extent = Views.extent(raw, false);
        }
        return extent;
    }

    /** Every row of an unwound document can detach the same view. The copy is held weakly, because only its users count its memory. */
    EncodedDocument detached() {
        EncodedDocument copy = detached == null ? null : detached.get();
        if (copy == null) {
            copy = new EncodedDocument(raw.compact());
            detached = raw.size() < Views.LARGE_BYTES ? null : new WeakReference<>(copy);
        }
        return copy;
    }

    @Override
    public long partsHeapBytes() {
        return Views.partsHeapBytes(raw, Decoding.FIELD_BYTES);
    }

    private @Nullable RawCursor find(Object name) {
        if (!(name instanceof String text)) {
            return null;
        }
        if (lookup == null && ++reads > READS_BEFORE_INDEXING && raw.size() >= Views.LARGE_BYTES) {
            lookup = new FieldLookup(raw);
        }
        return lookup == null ? raw.find(text) : lookup.find(raw, text);
    }

    @Override
    public @Nullable BsonValue get(Object name) {
        RawCursor field = find(name);
        return field == null ? null : valueOf(field);
    }

    private BsonValue valueOf(RawCursor field) {
        if (field.valueSize() < Views.LARGE_BYTES) {
            return Views.of(field);
        }
        if (largeParts == null) {
            largeParts = new Views();
        }
        return largeParts.remembered(field);
    }

    @Override
    public boolean containsKey(Object name) {
        return find(name) != null;
    }

    @Override
    public boolean isEmpty() {
        return raw.isEmpty();
    }

    @Override
    public int size() {
        return raw.count();
    }

    @Override
    public boolean containsValue(Object value) {
        return values().contains(value);
    }

    @Override
    public Set<String> keySet() {
        Set<String> names = new LinkedHashSet<>();
        for (RawCursor field = raw.cursor(); field.next(); ) {
            names.add(field.name());
        }
        return Collections.unmodifiableSet(names);
    }

    @Override
    public Collection<BsonValue> values() {
        return new EncodedArray(raw);
    }

    @Override
    public Set<Entry<String, BsonValue>> entrySet() {
        return new Fields();
    }

    @Override
    public BsonDocument clone() {
        return raw.toBson();
    }

    @Override
    public BsonValue put(String name, BsonValue value) {
        throw new UnsupportedOperationException("An encoded document is read-only");
    }

    @Override
    public BsonValue remove(Object name) {
        throw new UnsupportedOperationException("An encoded document is read-only");
    }

    @Override
    public void clear() {
        throw new UnsupportedOperationException("An encoded document is read-only");
    }

    private final class Fields extends AbstractSet<Entry<String, BsonValue>> {
        @Override
        public int size() {
            return raw.count();
        }

        @Override
        public boolean contains(@Nullable Object field) {
            return field instanceof Entry<?, ?> entry && entry.getValue().equals(get(entry.getKey()));
        }

        @Override
        public Iterator<Entry<String, BsonValue>> iterator() {
            RawCursor field = raw.cursor();
            return new Iterator<>() {
                private boolean more = field.next();

                @Override
                public boolean hasNext() {
                    return more;
                }

                @Override
                public Entry<String, BsonValue> next() {
                    if (!more) {
                        throw new NoSuchElementException();
                    }
                    Entry<String, BsonValue> entry = Map.entry(field.name(), valueOf(field));
                    more = field.next();
                    return entry;
                }
            };
        }
    }
}
