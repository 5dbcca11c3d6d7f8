package io.ostraka.core.placement;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.RawValues;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.error.MessageJson;
import io.ostraka.core.key.HashVersion;
import io.ostraka.core.key.HashedValue;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.KeyStringBuilder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.Nullable;

/**
 * A shard key pattern, which maps documents to key bytes. A missing field counts as the field's default, which is null unless
 * {@code setShardKey} has set another. Arrays at or above a key field are rejected. {@link #bounds} encodes chunk bounds.
 */
public final class ShardKey {
    /** Fields of a key at the most: as many as an index may have. */
    public static final int MAX_FIELDS = 32;

    private static final String LAYOUT_FIELDS = "layoutFields";
    private static final String MIXED_LAYOUT = "mixedLayout";

    private final BsonDocument pattern;
    /** Cached, because a router names the key in the reason for each broadcast. */
    private @Nullable String text;

    private final BsonDocument defaults;
    private final List<String> names;
    private final List<ShardKeyField> fields;
    private final ShardKeyBounds bounds;
    private final HashVersion hashVersion;

    private final int layoutFields;
    private final boolean mixedLayout;

    private ShardKey(
            BsonDocument pattern,
            BsonDocument defaults,
            List<ShardKeyField> fields,
            HashVersion hashVersion,
            int layoutFields,
            boolean mixedLayout) {
        this.layoutFields = layoutFields;
        this.mixedLayout = mixedLayout;
        this.hashVersion = hashVersion;
        this.pattern = pattern;
        this.defaults = defaults;
        this.fields = List.copyOf(fields);
        this.names = fields.stream().map(ShardKeyField::name).toList();
        bounds = new ShardKeyBounds(pattern, this.fields, names);
    }

    /** Parses a pattern. Throws BadValue if it is invalid. */
    public static ShardKey parse(BsonDocument pattern) {
        return new ShardKey(pattern, new BsonDocument(), ShardKeyField.parseAll(pattern), HashVersion.V1, 0, false);
    }

    /**
     * Reads a pattern as a client sent it, which may name a field twice.
     *
     * @throws io.ostraka.core.error.CommandException 2 BadValue
     */
    public static ShardKey parse(RawDocument pattern) {
        Set<String> seen = new HashSet<>();
        RawCursor field = pattern.cursor();
        while (field.next()) {
            if (!seen.add(field.name())) {
                throw BAD_VALUE.because("Shard key %s names '%s' twice", pattern, field.name());
            }
        }
        return parse(pattern.toBson());
    }

    /** Reads {@link #toBson}. */
    public static ShardKey of(BsonDocument stored) {
        if (stored.isDocument("key")) {
            return of(stored.getDocument("key")).withMetadata(stored);
        }
        // A pattern's values are numbers and strings, so these two are no pattern.
        return stored.isDocument("pattern")
                ? parse(stored.getDocument("pattern")).withDefaults(stored.getDocument("defaults"))
                : parse(stored);
    }

    /** The hash function. It is not part of {@link #equals}, which compares keys as a user specifies them. */
    public HashVersion hashVersion() {
        return hashVersion;
    }

    /** Returns this key with the placement of invalid UTF-8 from before data format 6. */
    public ShardKey withoutBytePlacement() {
        return new ShardKey(
                pattern,
                defaults,
                fields,
                hasHashed() ? hashVersion.forIndex() : HashVersion.V1,
                layoutFields,
                mixedLayout);
    }

    public ShardKey withHashVersion(HashVersion version) {
        return hasHashed() || version == HashVersion.V3
                ? new ShardKey(pattern, defaults, fields, version, layoutFields, mixedLayout)
                : this;
    }

    /** The stored form. A key with a newer hash is wrapped, so that an older router rejects it and does not misroute. */
    public BsonDocument toBson() {
        return hashVersion == HashVersion.V1 && layoutFields == 0
                ? describe()
                : writeMetadata(new BsonDocument("key", describe()));
    }

    /** Stores the hash version and the layout in a document, and returns it. */
    public BsonDocument writeMetadata(BsonDocument metadata) {
        if (layoutFields == 0) {
            metadata.remove(LAYOUT_FIELDS);
        } else {
            metadata.put(LAYOUT_FIELDS, new BsonInt32(layoutFields));
        }
        if (mixedLayout) {
            metadata.put(MIXED_LAYOUT, BsonBoolean.TRUE);
        } else {
            metadata.remove(MIXED_LAYOUT);
        }
        return hashVersion.write(metadata);
    }

    /** Reads {@link #writeMetadata}. */
    public ShardKey withMetadata(BsonDocument metadata) {
        ShardKey key = withHashVersion(HashVersion.read(metadata))
                .withLayoutFields(
                        metadata.getNumber(LAYOUT_FIELDS, new BsonInt32(0)).intValue());
        return metadata.getBoolean(MIXED_LAYOUT, BsonBoolean.FALSE).getValue() ? key.withMixedLayout() : key;
    }

    /** Returns how many leading fields order the collection's records; 0 in insertion order. It is not part of {@link #equals}. */
    public int layoutFields() {
        return layoutFields;
    }

    /** Returns this key with one layout for every shard. */
    public ShardKey withLayoutFields(int count) {
        return new ShardKey(pattern, defaults, fields, hashVersion, count, false);
    }

    /** Whether the shard that had the documents before they were sharded may have another layout than {@link #layoutFields}. */
    public boolean hasMixedLayout() {
        return mixedLayout;
    }

    public ShardKey withMixedLayout() {
        return new ShardKey(pattern, defaults, fields, hashVersion, layoutFields, true);
    }

    public ShardKey withLayoutOf(ShardKey other) {
        return new ShardKey(pattern, defaults, fields, hashVersion, other.layoutFields, other.mixedLayout);
    }

    /** Returns the key of the first {@code count} fields. */
    public ShardKey prefix(int count) {
        BsonDocument shorter = pattern.clone();
        BsonDocument itsDefaults = defaults.clone();
        for (String name : names.subList(count, size())) {
            shorter.remove(name);
            itsDefaults.remove(name);
        }
        return parse(shorter).withDefaults(itsDefaults).withHashVersion(hashVersion);
    }

    /** Returns a document's key in the shard key index. Throws ShardKeyNotFound for an array. */
    public KeyString indexKeyOf(RawDocument document) {
        return typedKeyOf(document, /* stored= */ false, /* byBytes= */ true);
    }

    /** The pattern, or {@code {pattern, defaults}} where there are defaults. */
    public BsonDocument describe() {
        return defaults.isEmpty() ? pattern : new BsonDocument("pattern", pattern).append("defaults", defaults);
    }

    /**
     * The same key, where documents without these fields are placed as if they held these values.
     *
     * @param values by field's name; empty for none
     * @throws io.ostraka.core.error.CommandException 72 InvalidOptions if a field is not of the key, is {@code _id}, or is to
     *     count as something no key holds
     */
    public ShardKey withDefaults(BsonDocument values) {
        values.forEach((name, value) -> ShardKeyField.checkDefault(name, value, pattern));
        List<ShardKeyField> defaulted =
                fields.stream().map(field -> field.withDefault(values)).toList();
        return new ShardKey(pattern, values, defaulted, hashVersion, layoutFields, mixedLayout);
    }

    /** The pattern as given. Not to be changed. */
    public BsonDocument pattern() {
        return pattern;
    }

    /** What documents without a field are placed by, where that is not null; by the field's name. Not to be changed. */
    public BsonDocument defaults() {
        return defaults;
    }

    /** The fields' names in order. */
    public List<String> fields() {
        return names;
    }

    public int size() {
        return fields.size();
    }

    /** Whether the field at a place is hashed. */
    public boolean isHashed(int place) {
        return fields.get(place).hashed();
    }

    public boolean hasHashed() {
        return fields.stream().anyMatch(ShardKeyField::hashed);
    }

    public ShardKeyBounds bounds() {
        return bounds;
    }

    /** The lower end of the first chunk. Not to be written to. */
    public byte[] lowest() {
        return bounds.lowest();
    }

    /** The upper end of the last chunk, above every key. Not to be written to. */
    public byte[] highest() {
        return ShardKeyBounds.HIGHEST;
    }

    /**
     * The key of a document.
     *
     * @throws io.ostraka.core.error.CommandException 61 ShardKeyNotFound where an array is at or above a field
     */
    public byte[] keyOf(RawDocument document) {
        return keyOf(document, /* stored= */ false, placesByBytes());
    }

    /** Whether documents are placed by their stored bytes. Earlier keys replace invalid UTF-8, and must keep their documents in place. */
    public boolean placesByBytes() {
        return hashVersion == HashVersion.V3;
    }

    private byte[] keyOf(RawDocument document, boolean stored, boolean byBytes) {
        return typedKeyOf(document, stored, byBytes).bytes();
    }

    private KeyString typedKeyOf(RawDocument document, boolean stored, boolean byBytes) {
        KeyStringBuilder key = KeyString.builder();
        for (ShardKeyField field : fields) {
            RawCursor value = field.find(document, pattern, stored);
            if (value == null) {
                key.add(hash(field, field.absent()), false);
            } else if (!byBytes) {
                key.add(hash(field, value.value()), false);
            } else if (field.hashed()) {
                key.addLong(HashedValue.of(value, hashVersion), false);
            } else {
                key.add(value, false);
            }
        }
        return key.build();
    }

    private long hash(RawCursor value) {
        return placesByBytes()
                ? HashedValue.of(value, hashVersion)
                : HashedValue.of(RawValues.withValidText(value.value()), hashVersion);
    }

    /** Returns the position of a document in the shard key index, if it differs from {@link #keyOfStored}. */
    public Optional<byte[]> divergentIndexKey(RawDocument document) {
        if (placesByBytes()) {
            return Optional.empty();
        }
        for (ShardKeyField field : fields) {
            RawCursor value = field.find(document, pattern, /* stored= */ true);
            if (value != null
                    && !value.isNumber()
                    && value.type() != BsonType.OBJECT_ID
                    && ValueOrder.compare(value, RawCursor.of(RawValues.withValidText(value.value()))) != 0) {
                return Optional.of(keyOf(document, /* stored= */ true, /* byBytes= */ true));
            }
        }
        return Optional.empty();
    }

    /** The key's values in a document, hashed where the field is: what a chunk's bounds are made of. */
    public BsonDocument boundOf(RawDocument document) {
        return bounds.of(valuesIn(document, /* stored= */ false));
    }

    /**
     * The key of a stored document, which can hold an array if it was written while the shard key changed. A numeric path
     * component selects an element, as in the index. Any other array counts as missing: it makes the index multikey, which
     * prevents migrations.
     */
    public byte[] keyOfStored(RawDocument document) {
        return keyOf(document, /* stored= */ true, placesByBytes());
    }

    /** The values of {@link #keyOfStored} as a bound. */
    public BsonDocument boundOfStored(RawDocument document) {
        return bounds.of(valuesIn(document, /* stored= */ true));
    }

    /** Returns a value as the field at this position appears in a bound. */
    public BsonValue boundValue(int position, BsonValue value) {
        return hash(fields.get(position), value);
    }

    private List<BsonValue> valuesIn(RawDocument document, boolean stored) {
        List<BsonValue> values = new ArrayList<>(fields.size());
        for (ShardKeyField field : fields) {
            RawCursor value = field.hashed() ? field.find(document, pattern, stored) : null;
            values.add(value == null ? hash(field, at(document, field, stored)) : new BsonInt64(hash(value)));
        }
        return values;
    }

    private BsonValue hash(ShardKeyField field, BsonValue value) {
        BsonValue placed = placesByBytes() ? value : RawValues.withValidText(value);
        return field.hashed() ? new BsonInt64(HashedValue.of(placed, hashVersion)) : placed;
    }

    private BsonValue at(RawDocument document, ShardKeyField field, boolean stored) {
        RawCursor value = field.find(document, pattern, stored);
        return value == null ? field.absent() : value.value();
    }

    /**
     * Before all keys that begin with these values, and after every smaller one. Hashed fields are hashed here.
     *
     * @param values as a user names them, in the pattern's order; fewer than the key has make a prefix
     */
    public byte[] before(List<BsonValue> values) {
        return ShardKeyBounds.keyString(hashed(values)).before();
    }

    /** After all keys that begin with these values, and before every greater one; see {@link #before}. */
    public byte[] after(List<BsonValue> values) {
        return ShardKeyBounds.keyString(hashed(values)).after();
    }

    private List<BsonValue> hashed(List<BsonValue> values) {
        List<BsonValue> hashed = new ArrayList<>();
        for (int i = 0; i < values.size(); i++) {
            hashed.add(hash(fields.get(i), values.get(i)));
        }
        return hashed;
    }

    /**
     * The key's bytes from a user's {@code find} document, if it has a value for every field. Dotted names may be
     * written dotted or nested.
     *
     * @throws io.ostraka.core.error.CommandException 2 BadValue for a value no key holds, as an array
     */
    public Optional<byte[]> keyOfFind(RawDocument find) {
        List<BsonValue> values = new ArrayList<>();
        for (ShardKeyField field : fields) {
            RawCursor whole = find.find(field.name());
            if (whole != null) {
                field.checkPossible(whole.value(), pattern);
                values.add(hash(field, whole.value()));
            } else if (field.isIn(find)) {
                values.add(hash(field, at(find, field, /* stored= */ false)));
            } else {
                return Optional.empty();
            }
        }
        return Optional.of(ShardKeyBounds.keyString(values).build().bytes());
    }

    /** Whether documents of one {@code _id} have one key. */
    public boolean isOfId() {
        for (ShardKeyField field : fields) {
            if (!field.path().getFirst().equals("_id")) {
                return false;
            }
        }
        return true;
    }

    /** Whether an index of this pattern begins with the key: same fields, order and kinds. */
    public boolean isSupportedBy(BsonDocument indexPattern) {
        if (indexPattern.size() < fields.size()) {
            return false;
        }
        int i = 0;
        for (var entry : indexPattern.entrySet()) {
            if (i == fields.size()) {
                break;
            }
            ShardKeyField field = fields.get(i++);
            boolean hashed = entry.getValue().equals(new BsonString("hashed"));
            boolean ascending =
                    entry.getValue().isNumber() && entry.getValue().asNumber().doubleValue() > 0;
            if (!entry.getKey().equals(field.name()) || hashed != field.hashed() || !hashed && !ascending) {
                return false;
            }
        }
        return true;
    }

    @Override
    public boolean equals(Object other) {
        if (other == this) {
            return true;
        }
        return other instanceof ShardKey that
                && fields().equals(that.fields())
                && defaults.equals(that.defaults)
                && fields.stream()
                        .map(ShardKeyField::hashed)
                        .toList()
                        .equals(that.fields.stream().map(ShardKeyField::hashed).toList());
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(lowest()) + fields().hashCode() + defaults.hashCode();
    }

    @Override
    public String toString() {
        String known = text;
        if (known == null) {
            known = MessageJson.of(pattern);
            text = known;
        }
        return known;
    }

    /** Whether equal values of the first {@code count} fields of both keys are encoded alike. */
    public boolean placesAlike(ShardKey other, int count) {
        return count <= Math.min(size(), other.size())
                && defaults().isEmpty()
                && other.defaults().isEmpty()
                && IntStream.range(0, count)
                        .allMatch(i -> isHashed(i) == other.isHashed(i)
                                && (!isHashed(i) || hashVersion.forIndex() == other.hashVersion.forIndex()));
    }
}
