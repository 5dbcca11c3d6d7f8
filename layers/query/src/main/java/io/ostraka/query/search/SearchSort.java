package io.ostraka.query.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The order of a search's results: by its keys, then by {@code _id}, and last by the shard key, because an
 * {@code _id} can repeat across shards.
 *
 * <p>A page token is a position in this order. It holds the sort values and nothing about their shard, so it is valid wherever the
 * documents move. Tokens compare as strings in the order of their results, which lets a router merge by them.
 */
@NullMarked
public record SearchSort(List<Key> keys) {
    /**
     * One sort key.
     *
     * @param path empty for the score
     * @param missingHighest whether null and missing values are above all others
     */
    public record Key(Optional<String> path, boolean descending, boolean missingHighest) {}

    private record Decoded(List<byte[]> values, String suffix) {}

    static final BsonDocument BY_SCORE = BsonDocument.parse("{score: {$meta: 'searchScore'}}");

    private static final Key ID = new Key(Optional.of("_id"), false, false);
    private static final int MAX_KEYS = 32;

    /** These end a value in a token. One sorts before every hexadecimal digit, and the other after. */
    private static final char ASCENDING_END = '-';

    private static final char DESCENDING_END = 'z';

    private static final Pattern SUFFIX = Pattern.compile("[0-9a-f]{10,}" + ASCENDING_END);

    /** Sorts above every KeyString. */
    private static final byte[] HIGHEST = {-1};

    static SearchSort parse(SearchOptions sort) {
        if (sort.names().isEmpty() || sort.names().size() > MAX_KEYS) {
            throw ErrorCode.BAD_VALUE.because("$search.sort must have 1 to %d keys", MAX_KEYS);
        }
        return new SearchSort(Stream.concat(sort.names().stream().map(name -> key(sort, name)), Stream.of(ID))
                .toList());
    }

    private static Key key(SearchOptions sort, String name) {
        if (!sort.value(name).isDocument()) {
            return new Key(Optional.of(name), isDescending(sort, name), false);
        }
        SearchOptions key = sort.object(name);
        if (key.has("$meta")) {
            var _ = key.only("$meta", "order").choice("$meta", List.of("searchScore"));
            return new Key(Optional.empty(), !key.has("order") || isDescending(key, "order"), false);
        }
        return new Key(
                Optional.of(name),
                isDescending(key.only("order", "noData"), "order"),
                key.choice("noData", "lowest", List.of("lowest", "highest")).equals("highest"));
    }

    private static boolean isDescending(SearchOptions options, String name) {
        BsonValue order = options.value(name);
        if (!Values.isNumber(order) || Math.abs(Values.toDouble(order)) != 1) {
            throw options.invalid(name, "must be 1 or -1");
        }
        return Values.toDouble(order) < 0;
    }

    /** Encodes one value for each key. Values compare as unsigned bytes, and a missing one is empty. */
    public String token(List<byte[]> values) {
        StringBuilder token = new StringBuilder(prefix());
        for (int i = 0; i < keys.size(); i++) {
            Key key = keys.get(i);
            byte[] value = values.get(i).length == 0 && key.missingHighest ? HIGHEST : values.get(i);
            token.append(HexFormat.of().formatHex(directed(key, value))).append(end(key));
        }
        return token.toString();
    }

    /** Returns the optional end of a document's token. It identifies the key's pattern, which a resharding changes. */
    public static String shardKeySuffix(ShardKey key, RawDocument document) {
        return tag(key) + HexFormat.of().formatHex(key.keyOfStored(document)) + ASCENDING_END;
    }

    /** Whether a token ends with a value of this shard key. */
    public boolean hasSuffixOf(String token, ShardKey key) {
        return decode(token).suffix.startsWith(tag(key));
    }

    private static String tag(ShardKey key) {
        return HexFormat.of()
                .toHexDigits(Arrays.hashCode(
                        RawDocument.of(key.withLayoutFields(0).toBson()).toByteArray()));
    }

    /** Reverses {@link #token}, with or without a suffix, or throws BadValue. */
    public List<byte[]> values(String token) {
        return decode(token).values;
    }

    private Decoded decode(String token) {
        String prefix = prefix();
        if (!token.startsWith(prefix)) {
            throw invalidToken();
        }
        List<byte[]> values = new ArrayList<>();
        int start = prefix.length();
        for (Key key : keys) {
            int end = token.indexOf(end(key), start);
            if (end < 0
                    || (end - start) % 2 != 0
                    || !token.substring(start, end).chars().allMatch(HexFormat::isHexDigit)) {
                throw invalidToken();
            }
            byte[] value = directed(key, HexFormat.of().parseHex(token, start, end));
            if (key.path.isEmpty() && value.length != Float.BYTES) {
                throw invalidToken();
            }
            values.add(Arrays.equals(value, HIGHEST) ? new byte[0] : value);
            start = end + 1;
        }
        String suffix = token.substring(start);
        if (!suffix.isEmpty() && !SUFFIX.matcher(suffix).matches()) {
            throw invalidToken();
        }
        return new Decoded(values, suffix);
    }

    /** Identifies the sort, so that another sort rejects its tokens. */
    private String prefix() {
        int hash = 0;
        for (Key key : keys) {
            hash = 31 * (31 * hash + key.path.orElse("").hashCode()) + Boolean.hashCode(key.missingHighest);
        }
        return HexFormat.of().toHexDigits(hash);
    }

    private static char end(Key key) {
        return key.descending ? DESCENDING_END : ASCENDING_END;
    }

    private static byte[] directed(Key key, byte[] value) {
        byte[] directed = value.clone();
        for (int i = 0; key.descending && i < directed.length; i++) {
            directed[i] = (byte) ~directed[i];
        }
        return directed;
    }

    private static CommandException invalidToken() {
        return ErrorCode.BAD_VALUE.because(
                "searchAfter and searchBefore need the searchSequenceToken of a search with the same sort");
    }
}
