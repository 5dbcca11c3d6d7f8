package io.ostraka.core.placement;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.KeyStringBuilder;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.bson.BsonDocument;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The chunk bounds of one shard key. A bound is a document as in {@code config.chunks}, with hashed fields as hashes. Encoded, it
 * sorts just before all keys and index entries that begin with its values.
 */
@NullMarked
public final class ShardKeyBounds {
    /** Above every KeyString, so that the last chunk holds documents whose key is MaxKey itself. */
    static final byte[] HIGHEST = {(byte) 0xFF, (byte) 0xFF};

    private final BsonDocument pattern;
    private final List<ShardKeyField> fields;
    private final List<String> names;
    private final byte[] lowest;

    ShardKeyBounds(BsonDocument pattern, List<ShardKeyField> fields, List<String> names) {
        this.pattern = pattern;
        this.fields = fields;
        this.names = names;
        lowest = keyString(Collections.nCopies(names.size(), new BsonMinKey())).before();
    }

    static KeyStringBuilder keyString(Iterable<BsonValue> values) {
        KeyStringBuilder builder = KeyString.builder();
        values.forEach(value -> builder.add(value, false));
        return builder;
    }

    byte[] lowest() {
        return lowest;
    }

    /** Returns the bound with MinKey in each field. */
    public BsonDocument min() {
        return of(Collections.nCopies(names.size(), new BsonMinKey()));
    }

    /** Returns the bound with MaxKey in each field. */
    public BsonDocument max() {
        return of(Collections.nCopies(names.size(), new BsonMaxKey()));
    }

    BsonDocument of(List<BsonValue> values) {
        BsonDocument bound = new BsonDocument();
        for (int i = 0; i < values.size(); i++) {
            bound.put(names.get(i), values.get(i));
        }
        return bound;
    }

    /** Throws BadValue unless the bound has exactly the key's fields, in order. */
    public byte[] encode(BsonDocument bound) {
        if (!List.copyOf(bound.keySet()).equals(names)) {
            throw BAD_VALUE.because("Bound %s does not have exactly the fields of shard key %s", bound, pattern);
        }
        return isMax(bound) ? HIGHEST : keyString(bound.values()).before();
    }

    private static boolean isMax(BsonDocument bound) {
        return bound.values().stream().allMatch(value -> value.getBsonType() == BsonType.MAX_KEY);
    }

    /** Validates and {@linkplain #extend extends} a user's bound, which may be a prefix of the key. Throws BadValue if it is invalid. */
    public BsonDocument complete(BsonDocument prefix) {
        List<String> given = List.copyOf(prefix.keySet());
        if (given.isEmpty() || given.size() > names.size() || !given.equals(names.subList(0, given.size()))) {
            throw BAD_VALUE.because("Bound %s is not a prefix of shard key %s", prefix, pattern);
        }
        BsonDocument whole = extend(prefix);
        fields.forEach(field -> field.checkPossible(Objects.requireNonNull(whole.get(field.name())), pattern));
        for (ShardKeyField field : fields) {
            BsonType type = Objects.requireNonNull(whole.get(field.name())).getBsonType();
            if (field.hashed() && type != BsonType.INT64 && type != BsonType.MIN_KEY && type != BsonType.MAX_KEY) {
                throw BAD_VALUE.because(
                        "Field '%s' is hashed: its bound must be a NumberLong, MinKey or MaxKey", field.name());
            }
        }
        return whole;
    }

    /** Extends a stored bound to all fields. It is not validated, because a split can take any document's values. */
    public BsonDocument extend(BsonDocument prefix) {
        if (isMax(prefix)) {
            return max();
        }
        BsonDocument whole = min();
        whole.putAll(prefix);
        return whole;
    }

    /** Extends an encoded lower bound from before a refinement with MinKey for each added field. */
    public byte[] extendLower(byte[] bound) {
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

    /**
     * Returns the keys of {@code other} whose first value occurs in a range of this key. The first fields must
     * {@linkplain ShardKey#placesAlike place values alike}.
     */
    public KeyRange firstValuesIn(KeyRange range, ShardKey other) {
        byte[] rest = afterFirstValue(other.lowest());
        byte[] max = Arrays.equals(range.max(), HIGHEST)
                ? HIGHEST
                : withRest(
                        range.max(),
                        Arrays.equals(afterFirstValue(range.max()), afterFirstValue(lowest)) ? rest : HIGHEST);
        return new KeyRange(withRest(range.min(), rest), max);
    }

    private static byte[] afterFirstValue(byte[] key) {
        return Arrays.copyOfRange(key, KeyString.valueEnd(key, 0, false), key.length);
    }

    private static byte[] withRest(byte[] key, byte[] rest) {
        int end = KeyString.valueEnd(key, 0, false);
        return ByteBuffer.allocate(end + rest.length).put(key, 0, end).put(rest).array();
    }

    /** Converts a bound of a colocated collection's key, which shares so many leading fields with this one. */
    public BsonDocument translate(BsonDocument bound, int sharedFields) {
        List<BsonValue> prefix = bound.values().stream().limit(sharedFields).toList();
        if (prefix.stream().allMatch(BsonMaxKey.class::isInstance)) {
            return max();
        }
        BsonDocument translated = min();
        List<String> names = List.copyOf(translated.keySet());
        for (int i = 0; i < prefix.size(); i++) {
            translated.put(names.get(i), prefix.get(i));
        }
        return translated;
    }
}
