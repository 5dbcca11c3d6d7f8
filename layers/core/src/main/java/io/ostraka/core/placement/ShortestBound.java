package io.ostraka.core.placement;

import java.util.Arrays;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonMinKey;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses a chunk bound between two neighboring keys that reveals as little of them as possible. A bound outlives its documents, and is
 * stored outside their zone, so it should not be someone's email address.
 */
@NullMarked
public final class ShortestBound {
    private ShortestBound() {}

    /** Returns a bound above {@code lower} and at most {@code upper}. */
    public static BsonDocument between(ShardKey key, BsonDocument lower, BsonDocument upper) {
        byte[] low = key.bounds().encode(lower);
        BsonDocument bound = new BsonDocument();
        upper.keySet().forEach(field -> bound.put(field, new BsonMinKey()));
        for (String field : upper.keySet()) {
            BsonValue value = upper.get(field);
            bound.put(field, value);
            if (Arrays.compareUnsigned(key.bounds().encode(bound), low) > 0) {
                bound.put(field, shorten(lower.get(field, new BsonMinKey()), value));
                byte[] encoded = key.bounds().encode(bound);
                boolean fits = Arrays.compareUnsigned(encoded, low) > 0
                        && Arrays.compareUnsigned(encoded, key.bounds().encode(upper)) <= 0;
                return fits ? bound : bound.append(field, value);
            }
        }
        return upper;
    }

    private static BsonValue shorten(BsonValue lower, BsonValue upper) {
        return switch (upper) {
            case BsonString text ->
                new BsonString(prefix(lower.isString() ? lower.asString().getValue() : "", text.getValue()));
            case BsonInt32 number
            when lower.isInt32() || lower.isInt64() ->
                new BsonInt32(
                        (int) round(Math.max(Integer.MIN_VALUE, lower.asNumber().longValue()), number.longValue()));
            case BsonInt64 number
            when lower.isInt32() || lower.isInt64() ->
                new BsonInt64(round(lower.asNumber().longValue(), number.longValue()));
            case BsonBinary bytes when lower.isBinary() -> withoutTail(lower.asBinary(), bytes);
            default -> upper;
        };
    }

    /** Ends after the first code point that differs. */
    private static String prefix(String lower, String upper) {
        int differs = Arrays.mismatch(lower.toCharArray(), upper.toCharArray());
        if (differs < 0 || differs >= upper.length()) {
            return upper;
        }
        return upper.substring(0, differs + (Character.isHighSurrogate(upper.charAt(differs)) ? 2 : 1));
    }

    /** Returns the number above {@code lower} and up to {@code upper} with the most trailing zeros. */
    private static long round(long lower, long upper) {
        long best = upper;
        for (long unit = 10; unit <= Long.MAX_VALUE / 10; unit *= 10) {
            long rounded = upper - Math.floorMod(upper, unit);
            if (rounded <= lower || rounded > upper) {
                break;
            }
            best = rounded;
        }
        return best;
    }

    /** Binary values sort by their length first, so the bytes after the first difference become zeros. */
    private static BsonBinary withoutTail(BsonBinary lower, BsonBinary upper) {
        byte[] bytes = upper.getData().clone();
        int differs = Arrays.mismatch(lower.getData(), bytes);
        if (differs >= 0 && differs < bytes.length) {
            Arrays.fill(bytes, differs + 1, bytes.length, (byte) 0);
        }
        return new BsonBinary(upper.getType(), bytes);
    }
}
