package io.ostraka.query.index;

import static io.ostraka.core.error.ErrorCode.CANNOT_INDEX_PARALLEL_ARRAYS;
import static io.ostraka.core.error.ErrorCode.HASHED_INDEX_ARRAY;
import static io.ostraka.core.error.ErrorCode.INDEX_FIELD_AMBIGUOUS;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.HashVersion;
import io.ostraka.core.key.HashedValue;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.KeyStringBuilder;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.PartialIndexMatcher;
import io.ostraka.query.run.RunContext;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/**
 * The keys a document has in an index. A path goes through arrays into each element; two arrays side by side are
 * refused (171), and so are arrays in a hashed field. Prepared once per index, safe for many threads.
 */
public final class IndexKeys {
    /**
     * The keys of one document.
     *
     * @param keys sorted, each once
     * @param multikey bit i is set where an array lies on the path of field i; bits above those of fields tell of the paths
     *     of a wildcard
     */
    public record Keys(Collection<KeyString> keys, long multikey) {
        /** Whether both give the same index entries. Equal keys can differ in their type bits, as 1 and 1.0 do. */
        public boolean isIdenticalTo(Keys other) {
            return multikey == other.multikey
                    && Arrays.equals(keys.toArray(), other.keys.toArray())
                    && Arrays.deepEquals(typeBits(), other.typeBits());
        }

        private Object[] typeBits() {
            return keys.stream().map(KeyString::typeBits).toArray();
        }
    }

    /** A compound multikey index repeats its other fields for every array element, so keys can far outgrow their document. */
    private static final long MAX_KEY_BYTES = Math.max(64 << 20, HeapShare.DOCUMENT_INDEX_KEYS.bytes());

    private static final long UNCHARGED_BYTES = 1 << 20;

    /** The objects that hold one key until it is proposed. */
    private static final long KEY_HEAP_BYTES = 160;

    private final List<IndexField> fields;
    /** Of each field that is derived, what makes its parts of keys; null of others. */
    private final DerivedKeys[] derived;

    /** Of each field, what a document without it has in its key; null stands for null. */
    private final BsonValue[] absent;

    private final boolean sparse;
    private final Optional<DocumentTest> partial;
    private final Collation collation;

    private IndexKeys(
            List<IndexField> fields,
            DerivedKeys[] derived,
            BsonValue[] absent,
            boolean sparse,
            Optional<DocumentTest> partial,
            Collation collation) {
        this.collation = collation;
        this.fields = List.copyOf(fields);
        this.derived = derived;
        this.absent = absent;
        this.sparse = sparse;
        this.partial = partial;
    }

    /** @param context for a partial index's filter, which reads no clock */
    public static IndexKeys of(IndexDefinition index, RunContext context) {
        Optional<Filter> filter = index.partial();
        return new IndexKeys(
                index.fields(),
                DerivedKeys.of(index),
                absent(index),
                index.sparse(),
                filter.map(each -> PartialIndexMatcher.compile(each, context.with(index.collation()))),
                index.collation());
    }

    /** The keys of a pattern alone, without options: those of a shard key. */
    public static IndexKeys of(List<IndexField> fields) {
        return of(fields, Collation.SIMPLE);
    }

    /** The same, where strings are told apart by these rules. */
    public static IndexKeys of(List<IndexField> fields, Collation collation) {
        return new IndexKeys(
                fields,
                new DerivedKeys[fields.size()],
                new BsonValue[fields.size()],
                false,
                Optional.empty(),
                collation);
    }

    /** Charges the current request for the keys that it holds at once, and for their copy in a proposal. */
    public static void charge(long keyBytes) {
        if (keyBytes > UNCHARGED_BYTES) {
            MemoryAccount.current().holdExpansion(2 * keyBytes);
        }
    }

    private static BsonValue[] absent(IndexDefinition index) {
        BsonValue[] absent = new BsonValue[index.fields().size()];
        if (index.method() instanceof AccessMethod.Placement(var defaults)) {
            BsonDocument values = defaults.toBson();
            for (int i = 0; i < absent.length; i++) {
                absent[i] = values.get(index.fields().get(i).path().text());
            }
        }
        return absent;
    }

    public Keys of(RawDocument document) {
        if (partial.isPresent() && !partial.get().test(document)) {
            return new Keys(List.of(), 0);
        }
        KeyString single = withoutArrays(document);
        if (single != null) {
            return new Keys(List.of(single), 0);
        }
        Run run = new Run();
        Place[] places = new Place[fields.size()];
        for (int i = 0; i < places.length; i++) {
            if (derived[i] != null) {
                DerivedKeys.Parts parts = derived[i].of(document);
                run.derive(i, parts);
                places[i] = Place.MISSING;
                continue;
            }
            FieldPath path = fields.get(i).path();
            places[i] = new Place(document.find(path.part(0)), 1, Kind.VALUE);
        }
        if (run.isLeftOut()) {
            return new Keys(List.of(), 0);
        }
        run.expand(places, false);
        return new Keys(run.keys.values(), run.multikey);
    }

    /** Returns the only key if every field is present and no path meets an array; otherwise null. */
    private KeyString withoutArrays(RawDocument document) {
        KeyStringBuilder key = KeyString.builder();
        for (int i = 0; i < derived.length; i++) {
            IndexField field = fields.get(i);
            RawCursor value = derived[i] == null ? field.path().find(document) : null;
            if (value == null || value.isArray()) {
                return null;
            }
            if (field.isHashed()) {
                key.addLong(hash(value, absent[i], field.hashVersion()), false);
            } else {
                key.add(collation.fold(value), field.isDescending());
            }
        }
        return key.build();
    }

    private enum Kind {
        /** A value, or null for a missing one; parts of the path may be left. */
        VALUE,
        /** An element of an array at the path's end: indexed as it is. */
        ELEMENT,
        /** What an empty array is indexed as. */
        EMPTY_ARRAY
    }

    private record Place(RawCursor value, int part, Kind kind) {
        static final Place MISSING = new Place(null, 0, Kind.ELEMENT);
        static final Place EMPTY = new Place(null, 0, Kind.EMPTY_ARRAY);
    }

    /** One document's keys in the making. */
    private final class Run {
        private final TreeMap<KeyString, KeyString> keys = new TreeMap<>();
        private final DerivedKeys.Parts[] parts = new DerivedKeys.Parts[fields.size()];
        private boolean derives;
        private boolean found;
        private long multikey;
        private long keyBytes;
        private long uncheckedBytes;

        private void derive(int field, DerivedKeys.Parts of) {
            parts[field] = of;
            derives = true;
            found |= !of.isAbsent();
            if (of.several()) {
                multikey |= 1L << field;
            }
            multikey |= of.arrays();
        }

        /** An index of words or places has no key of a document without any. */
        private boolean isLeftOut() {
            return derives && !found;
        }

        private void expand(Place[] places, boolean nested) {
            RawCursor array = null;
            Place[] advanced = new Place[places.length];
            for (int i = 0; i < places.length; i++) {
                advanced[i] = advance(fields.get(i).path(), places[i]);
                if (isArray(advanced[i])) {
                    RawCursor here = advanced[i].value;
                    if (array != null && (array.valueOffset() != here.valueOffset())) {
                        throw CANNOT_INDEX_PARALLEL_ARRAYS.because(
                                "cannot index parallel arrays [%s] [%s]", here.name(), array.name());
                    }
                    if (fields.get(i).isHashed()) {
                        throw HASHED_INDEX_ARRAY.because(
                                "hashed indexes do not currently support array values. Found array for field: %s",
                                fields.get(i).path());
                    }
                    array = here;
                    multikey |= 1L << i | (nested && !derives ? Multikey.NESTED : 0);
                }
            }
            if (array == null) {
                emit(advanced);
                return;
            }
            RawCursor element = array.document().cursor();
            boolean any = false;
            while (element.next()) {
                any = true;
                expand(into(advanced, element.copy()), true);
            }
            if (!any) {
                expand(into(advanced, null), true);
            }
        }

        private Place[] into(Place[] places, RawCursor element) {
            Place[] next = places.clone();
            for (int i = 0; i < places.length; i++) {
                if (!isArray(places[i])) {
                    continue;
                }
                FieldPath path = fields.get(i).path();
                boolean atEnd = places[i].part == path.length();
                if (atEnd) {
                    next[i] = element == null ? Place.EMPTY : new Place(element, path.length(), Kind.ELEMENT);
                } else if (element != null && element.isDocument()) {
                    next[i] = new Place(
                            element.document().find(path.part(places[i].part)), places[i].part + 1, Kind.VALUE);
                } else {
                    next[i] = Place.MISSING;
                }
            }
            return next;
        }

        private void emit(Place[] places) {
            emit(places, 0, KeyString.builder(), !sparse);
        }

        private void emit(Place[] places, int from, KeyStringBuilder builder, boolean keyed) {
            boolean present = keyed;
            for (int i = from; i < places.length; i++) {
                IndexField field = fields.get(i);
                Place place = places[i];
                if (parts[i] != null) {
                    for (DerivedKeys.Part part : parts[i].all()) {
                        KeyStringBuilder with = builder.copy();
                        part.addTo(with, field.isDescending());
                        emit(places, i + 1, with, true);
                    }
                    return;
                }
                present |= place.value != null || place.kind == Kind.EMPTY_ARRAY;
                if (field.isHashed()) {
                    builder.addLong(hash(place.value, absent[i], field.hashVersion()), false);
                } else if (place.kind == Kind.EMPTY_ARRAY) {
                    builder.addUndefined(field.isDescending());
                } else if (place.value == null && absent[i] != null) {
                    builder.add(absent[i], field.isDescending());
                } else if (place.value == null) {
                    builder.addNull(field.isDescending());
                } else {
                    builder.add(collation.fold(place.value), field.isDescending());
                }
            }
            if (present) {
                KeyString key = builder.build();
                if (keys.putIfAbsent(key, key) == null) {
                    keyBytes += key.bytes().length;
                }
                uncheckedBytes += KEY_HEAP_BYTES + key.bytes().length;
                if (uncheckedBytes > UNCHARGED_BYTES) {
                    uncheckedBytes = 0;
                    Cancellation.check();
                    charge(keyBytes + KEY_HEAP_BYTES * keys.size() / 2);
                }
                if (keyBytes > MAX_KEY_BYTES) {
                    throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                            "The index keys of one document exceed %d bytes. Index fewer array elements or shorter values.",
                            MAX_KEY_BYTES);
                }
            }
        }
    }

    private long hash(RawCursor value, BsonValue absent, HashVersion version) {
        if (value != null) {
            return HashedValue.of(collation.fold(value), version);
        }
        return absent == null ? HashedValue.MISSING : HashedValue.of(absent, version);
    }

    private static boolean isArray(Place place) {
        return place.kind == Kind.VALUE && place.value != null && place.value.isArray();
    }

    /** A number after an array that is not as long names a field of its elements; it may not mean both. */
    private static boolean isPosition(FieldPath path, Place place) {
        String name = path.part(place.part);
        if (path.index(place.part) < 0 || place.value.document().find(name) == null) {
            return false;
        }
        RawCursor element = place.value.document().cursor();
        while (element.next()) {
            if (element.isDocument() && element.document().find(name) != null) {
                throw INDEX_FIELD_AMBIGUOUS.because(
                        "Ambiguous field name found in array (do not use numeric field names in embedded elements in an"
                                + " array), field: '%s' for array: %s",
                        name, place.value.name());
            }
        }
        return true;
    }

    /** Walks on through documents and positions until an array, a value at the end, or nothing. */
    private static Place advance(FieldPath path, Place from) {
        Place place = from;
        while (place.kind == Kind.VALUE && place.value != null && place.part < path.length()) {
            RawCursor value = place.value;
            if (value.isDocument() || value.isArray() && isPosition(path, place)) {
                // A number after an array is a position: elements' names are their positions.
                place = new Place(value.document().find(path.part(place.part)), place.part + 1, Kind.VALUE);
            } else if (value.isArray()) {
                return place;
            } else {
                return Place.MISSING;
            }
        }
        return place;
    }
}
