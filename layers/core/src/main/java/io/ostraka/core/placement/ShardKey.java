package io.ostraka.core.placement;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.SHARD_KEY_NOT_FOUND;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.RawValues;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.error.MessageJson;
import io.ostraka.core.key.HashVersion;
import io.ostraka.core.key.HashedValue;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.KeyStringBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.Nullable;

/**
 * A shard key's pattern, compiled: from documents and bounds to key bytes. A missing field counts as the field's default,
 * which is null unless the collection was sharded with another ({@code setShardKey}); arrays in or above a key's field are
 * refused. Keys are whole KeyStrings; bounds sort just
 * before all keys with their values, and before all entries of supporting indexes that begin with them.
 */
public final class ShardKey {
    /** Fields of a key at the most: as many as an index may have. */
    public static final int MAX_FIELDS = 32;

    private static final String LAYOUT_FIELDS = "layoutFields";

    /** Above every KeyString, so that the last chunk holds documents whose key is MaxKey itself. */
    private static final byte[] HIGHEST = {(byte) 0xFF, (byte) 0xFF};

    /** @param absent what a document without the field is placed by */
    private record Field(String name, String[] path, boolean hashed, BsonValue absent) {}

    private final BsonDocument pattern;
    /** Cached, because a router names the key in the reason for each broadcast. */
    private @Nullable String text;

    private final BsonDocument defaults;
    private final List<String> names;
    private final List<Field> fields;
    private final byte[] lowest;
    private final HashVersion hashVersion;

    private final int layoutFields;

    private ShardKey(
            BsonDocument pattern,
            BsonDocument defaults,
            List<Field> fields,
            HashVersion hashVersion,
            int layoutFields) {
        this.layoutFields = layoutFields;
        this.hashVersion = hashVersion;
        this.pattern = pattern;
        this.defaults = defaults;
        this.fields = List.copyOf(fields);
        this.names = fields.stream().map(Field::name).toList();
        this.lowest = encode(same(new BsonMinKey())).before();
    }

    /**
     * Reads a pattern.
     *
     * @throws io.ostraka.core.error.CommandException 2 BadValue for anything but {@code {field: 1}} and {@code {field: "hashed"}} fields, at most one hashed, none within another
     */
    public static ShardKey parse(BsonDocument pattern) {
        if (pattern.isEmpty()) {
            throw BAD_VALUE.because("Shard key pattern is empty; name at least one field, as in {userId: 1}");
        }
        if (pattern.size() > MAX_FIELDS) {
            throw BAD_VALUE.because("Shard key pattern %s has more than %d fields", pattern, MAX_FIELDS);
        }
        List<Field> fields = new ArrayList<>();
        Set<String> seen = new HashSet<>();
        int hashed = 0;
        for (var entry : pattern.entrySet()) {
            String name = entry.getKey();
            String[] path = name.split("\\.", -1);
            for (String part : path) {
                if (part.isEmpty() || part.startsWith("$")) {
                    throw BAD_VALUE.because(
                            "Shard key field '%s' is not a valid path: components must not be empty or start with '$'",
                            name);
                }
            }
            boolean isHashed = entry.getValue().equals(new BsonString("hashed"));
            boolean isRanged =
                    entry.getValue().isNumber() && entry.getValue().asNumber().doubleValue() == 1.0;
            if (!isHashed && !isRanged) {
                throw BAD_VALUE.because("Shard key %s: each field must be 1 or \"hashed\"; '%s' is not", pattern, name);
            }
            if (isHashed && ++hashed > 1) {
                throw BAD_VALUE.because("Shard key %s: only one field can be hashed", pattern);
            }
            refuseCollision(pattern, seen, name);
            fields.add(new Field(name, path, isHashed, BsonNull.VALUE));
        }
        return new ShardKey(pattern, new BsonDocument(), fields, HashVersion.V1, 0);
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
                pattern, defaults, fields, hasHashed() ? hashVersion.forIndex() : HashVersion.V1, layoutFields);
    }

    public ShardKey withHashVersion(HashVersion version) {
        return hasHashed() || version == HashVersion.V3
                ? new ShardKey(pattern, defaults, fields, version, layoutFields)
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
        return hashVersion.write(metadata);
    }

    /** Reads {@link #writeMetadata}. */
    public ShardKey withMetadata(BsonDocument metadata) {
        return withHashVersion(HashVersion.read(metadata))
                .withLayoutFields(
                        metadata.getNumber(LAYOUT_FIELDS, new BsonInt32(0)).intValue());
    }

    /** Returns how many leading fields order the collection's records; 0 in insertion order. It is not part of {@link #equals}. */
    public int layoutFields() {
        return layoutFields;
    }

    public ShardKey withLayoutFields(int count) {
        return new ShardKey(pattern, defaults, fields, hashVersion, count);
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
        for (var entry : values.entrySet()) {
            String name = entry.getKey();
            if (!fields().contains(name)) {
                throw INVALID_OPTIONS.because(
                        "Cannot set a default for '%s': it is not a field of shard key %s", name, pattern);
            }
            if (name.equals("_id")) {
                throw INVALID_OPTIONS.because("Cannot set a default for '_id': every document has this field");
            }
            BsonType type = entry.getValue().getBsonType();
            if (isImpossible(type) || type == BsonType.REGULAR_EXPRESSION || type == BsonType.NULL) {
                throw INVALID_OPTIONS.because(
                        "The default for '%s' cannot be of type %s%s",
                        name, type, type == BsonType.NULL ? ": a missing field counts as null without a default" : "");
            }
        }
        List<Field> defaulted = new ArrayList<>();
        for (Field field : fields) {
            defaulted.add(new Field(field.name, field.path, field.hashed, values.get(field.name, BsonNull.VALUE)));
        }
        return new ShardKey(pattern, values, defaulted, hashVersion, layoutFields);
    }

    /** A document and a field in it cannot both be of the key: no bound could be written down as a document. */
    private static void refuseCollision(BsonDocument pattern, Set<String> seen, String name) {
        for (String other : seen) {
            if (name.startsWith(other + ".") || other.startsWith(name + ".")) {
                throw BAD_VALUE.because(
                        "Shard key %s has a path collision between '%s' and '%s'; specify only one of them",
                        pattern, other, name);
            }
        }
        boolean ignored = seen.add(name);
    }

    private List<BsonValue> same(BsonValue value) {
        List<BsonValue> values = new ArrayList<>();
        for (int i = 0; i < fields.size(); i++) {
            values.add(value);
        }
        return values;
    }

    private static KeyStringBuilder encode(List<BsonValue> values) {
        KeyStringBuilder builder = KeyString.builder();
        for (BsonValue value : values) {
            builder.add(value, false);
        }
        return builder;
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
        return fields.get(place).hashed;
    }

    public boolean hasHashed() {
        return fields.stream().anyMatch(Field::hashed);
    }

    /** The lower end of the first chunk. Not to be written to. */
    public byte[] lowest() {
        return lowest;
    }

    /** The upper end of the last chunk, above every key. Not to be written to. */
    public byte[] highest() {
        return HIGHEST;
    }

    /** {@code {a: MinKey, b: MinKey}}. */
    public BsonDocument lowestBound() {
        return bound(same(new BsonMinKey()));
    }

    /** {@code {a: MaxKey, b: MaxKey}}. */
    public BsonDocument highestBound() {
        return bound(same(new BsonMaxKey()));
    }

    private BsonDocument bound(List<BsonValue> values) {
        BsonDocument bound = new BsonDocument();
        for (int i = 0; i < values.size(); i++) {
            bound.put(fields.get(i).name, values.get(i));
        }
        return bound;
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
        for (Field field : fields) {
            RawCursor value = cursorAt(document, field, stored);
            if (value == null) {
                key.add(hash(field, field.absent), false);
            } else if (!byBytes) {
                key.add(hash(field, value.value()), false);
            } else if (field.hashed) {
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
        for (Field field : fields) {
            RawCursor value = cursorAt(document, field, /* stored= */ true);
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
        return bound(valuesIn(document, /* stored= */ false));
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
        return bound(valuesIn(document, /* stored= */ true));
    }

    private List<BsonValue> valuesIn(RawDocument document, boolean stored) {
        List<BsonValue> values = new ArrayList<>(fields.size());
        for (Field field : fields) {
            RawCursor value = field.hashed ? cursorAt(document, field, stored) : null;
            values.add(value == null ? hash(field, at(document, field, stored)) : new BsonInt64(hash(value)));
        }
        return values;
    }

    private BsonValue hash(Field field, BsonValue value) {
        BsonValue placed = placesByBytes() ? value : RawValues.withValidText(value);
        return field.hashed ? new BsonInt64(HashedValue.of(placed, hashVersion)) : placed;
    }

    private BsonValue at(RawDocument document, Field field, boolean stored) {
        RawCursor value = cursorAt(document, field, stored);
        return value == null ? field.absent : value.value();
    }

    private @Nullable RawCursor cursorAt(RawDocument document, Field field, boolean stored) {
        RawDocument in = document;
        for (int i = 0; ; i++) {
            RawCursor cursor = in.find(field.path[i]);
            if (cursor == null) {
                return null;
            }
            if (cursor.isArray() && !stored) {
                throw SHARD_KEY_NOT_FOUND.because(
                        "Shard key cannot contain array values or array descendants: field '%s' of key %s",
                        field.name, pattern);
            }
            if (i == field.path.length - 1) {
                return cursor.isArray() ? null : cursor;
            }
            if (!cursor.isDocument() && !cursor.isArray()) {
                return null;
            }
            in = cursor.document();
        }
    }

    /**
     * Before all keys that begin with these values, and after every smaller one. Hashed fields are hashed here.
     *
     * @param values as a user names them, in the pattern's order; fewer than the key has make a prefix
     */
    public byte[] before(List<BsonValue> values) {
        return encode(hashed(values)).before();
    }

    /** After all keys that begin with these values, and before every greater one; see {@link #before}. */
    public byte[] after(List<BsonValue> values) {
        return encode(hashed(values)).after();
    }

    private List<BsonValue> hashed(List<BsonValue> values) {
        List<BsonValue> hashed = new ArrayList<>();
        for (int i = 0; i < values.size(); i++) {
            hashed.add(hash(fields.get(i), values.get(i)));
        }
        return hashed;
    }

    /**
     * The bytes of a chunk's bound: values as {@code config.chunks} holds them, hashed fields as hashes.
     *
     * @param bound all fields of the key in order
     * @throws io.ostraka.core.error.CommandException 2 BadValue if the fields are not those of the key
     */
    public byte[] encodeBound(BsonDocument bound) {
        if (!new ArrayList<>(bound.keySet()).equals(fields())) {
            throw BAD_VALUE.because("Bound %s does not have exactly the fields of shard key %s", bound, pattern);
        }
        boolean top = bound.values().stream().allMatch(value -> value.getBsonType() == BsonType.MAX_KEY);
        return top ? HIGHEST : encode(new ArrayList<>(bound.values())).before();
    }

    /**
     * A user's bound made whole: a prefix gets MinKey for the rest.
     *
     * @throws io.ostraka.core.error.CommandException 2 BadValue if it is no prefix of the key, a value no key holds, as an array, or a hashed value is no long
     */
    public BsonDocument completeBound(BsonDocument prefix) {
        List<String> names = new ArrayList<>(prefix.keySet());
        if (names.isEmpty() || names.size() > fields.size() || !names.equals(fields().subList(0, names.size()))) {
            throw BAD_VALUE.because("Bound %s is not a prefix of shard key %s", prefix, pattern);
        }
        for (var entry : prefix.entrySet()) {
            refuseImpossible(entry.getKey(), entry.getValue().getBsonType());
        }
        BsonDocument whole = extendBound(prefix);
        for (int i = 0; i < fields.size(); i++) {
            BsonType type = whole.get(fields.get(i).name).getBsonType();
            if (fields.get(i).hashed
                    && type != BsonType.INT64
                    && type != BsonType.MIN_KEY
                    && type != BsonType.MAX_KEY) {
                throw BAD_VALUE.because(
                        "Field '%s' is hashed: its bound must be a NumberLong, MinKey or MaxKey", fields.get(i).name);
            }
        }
        return whole;
    }

    /** Extends a stored bound to all fields. It is not validated, because a split can take any document's values. */
    public BsonDocument extendBound(BsonDocument prefix) {
        if (prefix.values().stream().allMatch(value -> value.getBsonType() == BsonType.MAX_KEY)) {
            return highestBound();
        }
        BsonDocument whole = lowestBound();
        whole.putAll(prefix);
        return whole;
    }

    /** Extends an encoded lower bound from before a refinement with MinKey for each added field. */
    public byte[] extendLowerBound(byte[] bound) {
        int end = 0;
        int rest = 0;
        while (end < bound.length - 1 && rest < lowest.length - 1) {
            end = KeyString.valueEnd(bound, end, false);
            rest = KeyString.valueEnd(lowest, rest, false);
        }
        return ByteBuffer.allocate(end + lowest.length - rest)
                .put(bound, 0, end)
                .put(lowest, rest, lowest.length - rest)
                .array();
    }

    /** Types that no document's key holds: a range or a search that names them is a mistake. */
    private void refuseImpossible(String field, BsonType type) {
        if (isImpossible(type)) {
            throw BAD_VALUE.because("Field '%s' of shard key %s cannot hold a value of type %s", field, pattern, type);
        }
    }

    private static boolean isImpossible(BsonType type) {
        return type == BsonType.ARRAY || type == BsonType.UNDEFINED;
    }

    /**
     * The key's bytes from a user's {@code find} document, if it has a value for every field. Dotted names may be
     * written dotted or nested.
     *
     * @throws io.ostraka.core.error.CommandException 2 BadValue for a value no key holds, as an array
     */
    public Optional<byte[]> keyOfFind(RawDocument find) {
        List<BsonValue> values = new ArrayList<>();
        for (Field field : fields) {
            RawCursor whole = find.find(field.name);
            if (whole != null) {
                refuseImpossible(field.name, whole.value().getBsonType());
                values.add(hash(field, whole.value()));
            } else if (holds(find, field)) {
                values.add(hash(field, at(find, field, /* stored= */ false)));
            } else {
                return Optional.empty();
            }
        }
        return Optional.of(encode(values).build().bytes());
    }

    private static boolean holds(RawDocument document, Field field) {
        RawDocument in = document;
        for (int i = 0; i < field.path.length; i++) {
            RawCursor cursor = in.find(field.path[i]);
            if (cursor == null || i < field.path.length - 1 && !cursor.isDocument()) {
                return false;
            }
            if (i < field.path.length - 1) {
                in = cursor.document();
            }
        }
        return true;
    }

    /** Whether documents of one {@code _id} have one key. */
    public boolean isOfId() {
        return fields.stream().allMatch(field -> field.path[0].equals("_id"));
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
            Field field = fields.get(i++);
            boolean hashed = entry.getValue().equals(new BsonString("hashed"));
            boolean ascending =
                    entry.getValue().isNumber() && entry.getValue().asNumber().doubleValue() > 0;
            if (!entry.getKey().equals(field.name) || hashed != field.hashed || !hashed && !ascending) {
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
                        .map(Field::hashed)
                        .toList()
                        .equals(that.fields.stream().map(Field::hashed).toList());
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(lowest) + fields().hashCode() + defaults.hashCode();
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

    /**
     * Returns the keys of {@code other} whose first value occurs in a range of this key. The first fields must
     * {@linkplain #placesAlike place values alike}.
     */
    public KeyRange firstValuesIn(KeyRange range, ShardKey other) {
        byte[] rest = afterFirstValue(other.lowest);
        byte[] max = Arrays.equals(range.max(), HIGHEST)
                ? HIGHEST
                : withRest(
                        range.max(),
                        Arrays.equals(afterFirstValue(range.max()), afterFirstValue(lowest)) ? rest : HIGHEST);
        return new KeyRange(withRest(range.min(), rest), max);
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

    private static byte[] afterFirstValue(byte[] key) {
        return Arrays.copyOfRange(key, KeyString.valueEnd(key, 0, false), key.length);
    }

    private static byte[] withRest(byte[] key, byte[] rest) {
        int end = KeyString.valueEnd(key, 0, false);
        return ByteBuffer.allocate(end + rest.length).put(key, 0, end).put(rest).array();
    }
}
