package io.ostraka.core.bson;

import java.util.Collection;
import java.util.Collections;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A read-only document that stays encoded, and decodes a field each time it is read. It takes a fraction of the heap of a decoded one. */
@NullMarked
public final class EncodedDocument extends BsonDocument {
    private static final long serialVersionUID = 1;

    /** The heap of this object, the unused map of its superclass, its raw document and the header of its array. */
    public static final int OVERHEAD_BYTES = 128;

    private final transient RawDocument raw;

    /** Copies the bytes, so that one element does not keep its whole array in memory. */
    EncodedDocument(RawDocument raw) {
        this.raw = raw.compact();
    }

    public RawDocument raw() {
        return raw;
    }

    @Override
    public @Nullable BsonValue get(Object name) {
        return name instanceof String text ? raw.get(text) : null;
    }

    @Override
    public boolean containsKey(Object name) {
        return name instanceof String text && raw.find(text) != null;
    }

    @Override
    public boolean isEmpty() {
        return raw.isEmpty();
    }

    @Override
    public int size() {
        return raw.decode().size();
    }

    @Override
    public boolean containsValue(Object value) {
        return raw.decode().containsValue(value);
    }

    @Override
    public Set<String> keySet() {
        return Collections.unmodifiableSet(raw.decode().keySet());
    }

    @Override
    public Collection<BsonValue> values() {
        return Collections.unmodifiableCollection(raw.decode().values());
    }

    @Override
    public Set<Entry<String, BsonValue>> entrySet() {
        return Collections.unmodifiableSet(raw.decode().entrySet());
    }

    @Override
    public BsonDocument clone() {
        return raw.decode();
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
}
