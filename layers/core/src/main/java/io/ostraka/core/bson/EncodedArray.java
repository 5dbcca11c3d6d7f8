package io.ostraka.core.bson;

import java.lang.ref.WeakReference;
import java.util.AbstractList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.ListIterator;
import java.util.NoSuchElementException;
import org.bson.BsonArray;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A view of an array. The first access by position records where each element starts; later ones take constant time. */
@NullMarked
public final class EncodedArray extends BsonArray implements EncodedValue {
    private final RawDocument raw;

    /** Replaces the superclass's list, which is private and stays empty. */
    private final Elements elements = new Elements();

    private long partsHeapBytes;

    private Views.@Nullable Extent extent;
    private @Nullable WeakReference<EncodedArray> detached;

    EncodedArray(RawDocument raw) {
        this.raw = raw;
    }

    @Override
    public RawDocument raw() {
        return raw;
    }

    @Override
    public Views.Extent extent() {
        if (extent == null) {
            extent = Views.extent(raw, true);
        }
        return extent;
    }

    /** Every row of an unwound document can detach the same view. The copy is held weakly, because only its users count its memory. */
    EncodedArray detached() {
        EncodedArray copy = detached == null ? null : detached.get();
        if (copy == null) {
            copy = new EncodedArray(raw.compact());
            detached = raw.size() < Views.LARGE_BYTES ? null : new WeakReference<>(copy);
        }
        return copy;
    }

    @Override
    public long partsHeapBytes() {
        if (partsHeapBytes == 0) {
            partsHeapBytes = Views.partsHeapBytes(raw, 0);
        }
        return partsHeapBytes;
    }

    @Override
    public List<BsonValue> getValues() {
        return elements;
    }

    @Override
    public boolean isEmpty() {
        return raw.isEmpty();
    }

    @Override
    public int size() {
        return elements.size();
    }

    @Override
    public BsonValue get(int index) {
        return elements.get(index);
    }

    @Override
    public boolean contains(Object value) {
        return elements.contains(value);
    }

    @Override
    public boolean containsAll(Collection<?> values) {
        return elements.containsAll(values);
    }

    @Override
    public int indexOf(Object value) {
        return elements.indexOf(value);
    }

    @Override
    public int lastIndexOf(Object value) {
        return elements.lastIndexOf(value);
    }

    @Override
    public Iterator<BsonValue> iterator() {
        return elements.iterator();
    }

    @Override
    public ListIterator<BsonValue> listIterator() {
        return elements.listIterator();
    }

    @Override
    public ListIterator<BsonValue> listIterator(int index) {
        return elements.listIterator(index);
    }

    @Override
    public List<BsonValue> subList(int from, int to) {
        return elements.subList(from, to);
    }

    @Override
    public Object[] toArray() {
        return elements.toArray();
    }

    @Override
    public <T> T[] toArray(T[] target) {
        return elements.toArray(target);
    }

    @Override
    public int hashCode() {
        return elements.hashCode();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof BsonArray array && elements.equals(array.getValues());
    }

    @Override
    public String toString() {
        return "BsonArray{values=" + elements + "}";
    }

    @Override
    public boolean add(BsonValue value) {
        throw readOnly();
    }

    @Override
    public void add(int index, BsonValue value) {
        throw readOnly();
    }

    @Override
    public boolean addAll(Collection<? extends BsonValue> values) {
        throw readOnly();
    }

    @Override
    public boolean addAll(int index, Collection<? extends BsonValue> values) {
        throw readOnly();
    }

    @Override
    public BsonValue set(int index, BsonValue value) {
        throw readOnly();
    }

    @Override
    public BsonValue remove(int index) {
        throw readOnly();
    }

    @Override
    public boolean remove(Object value) {
        throw readOnly();
    }

    @Override
    public boolean removeAll(Collection<?> values) {
        throw readOnly();
    }

    @Override
    public boolean retainAll(Collection<?> values) {
        throw readOnly();
    }

    @Override
    public void clear() {
        throw readOnly();
    }

    private static RuntimeException readOnly() {
        return new UnsupportedOperationException("An encoded array is read-only");
    }

    private final class Elements extends AbstractList<BsonValue> {
        private int size = -1;
        private int @Nullable [] offsets;
        private @Nullable Views largeParts;

        @Override
        public int size() {
            if (size < 0) {
                size = raw.count();
            }
            return size;
        }

        @Override
        public BsonValue get(int index) {
            if (offsets == null) {
                offsets = new int[size()];
                RawCursor element = raw.cursor();
                for (int i = 0; element.next(); i++) {
                    offsets[i] = element.elementOffset();
                }
            }
            RawCursor element = raw.cursor().seek(offsets[index]);
            if (element.valueSize() < Views.LARGE_BYTES) {
                return Views.of(element);
            }
            if (largeParts == null) {
                largeParts = new Views();
            }
            return largeParts.remembered(element);
        }

        @Override
        public Iterator<BsonValue> iterator() {
            RawCursor element = raw.cursor();
            return new Iterator<>() {
                private boolean more = element.next();

                @Override
                public boolean hasNext() {
                    return more;
                }

                @Override
                public BsonValue next() {
                    if (!more) {
                        throw new NoSuchElementException();
                    }
                    BsonValue value = Views.of(element);
                    more = element.next();
                    return value;
                }
            };
        }
    }
}
