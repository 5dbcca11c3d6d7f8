package io.ostraka.router.target;

import io.ostraka.core.bson.RawValues;
import io.ostraka.query.filter.Interval;
import io.ostraka.query.filter.Intervals;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonSymbol;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Widens ranges for a shard key from before data format 6, which places invalid UTF-8 as U+FFFD although filters compare its
 * bytes. Both sort above ASCII, so they can be on different sides of a bound only at one of its non-ASCII characters.
 */
@NullMarked
final class InvalidTextBounds {
    private static final char REPLACEMENT_CHARACTER = 0xFFFD;
    private static final char MAX_ASCII = 0x7F;
    private static final Interval DOCUMENTS = Interval.upTo(new BsonDocument(), new BsonArray());

    private InvalidTextBounds() {}

    /** Returns where the values in these intervals can be placed. The bounds must be valid UTF-8. */
    static Intervals widen(Intervals values) {
        List<Interval> added = new ArrayList<>();
        for (Interval range : values.list()) {
            if (!range.isPoint()) {
                addPlacements(range.low(), range.high(), added);
                addPlacements(range.high(), range.low(), added);
            }
        }
        return added.isEmpty() ? values : values.union(Intervals.union(added));
    }

    private static void addPlacements(BsonValue bound, BsonValue opposite, List<Interval> added) {
        if (isAscii(bound)) {
            return;
        }
        if (bound.isDocument()) {
            added.add(DOCUMENTS);
            return;
        }
        int[] characters = text(bound).codePoints().toArray();
        // Every match starts with the common prefix of the bounds, so its invalid bytes come later.
        int common = Arrays.mismatch(characters, text(opposite).codePoints().toArray());
        for (int i = Math.max(common, 0); i < characters.length; i++) {
            if (characters[i] > MAX_ASCII) {
                added.add(startingWith(new String(characters, 0, i) + REPLACEMENT_CHARACTER));
                if (i + 1 < characters.length) {
                    added.add(startingWith(new String(characters, 0, i + 1))); // Covers all later characters.
                }
                return;
            }
        }
    }

    private static Interval startingWith(String prefix) {
        byte[] end = prefix.getBytes(StandardCharsets.UTF_8);
        end[end.length - 1]++;
        return Interval.upTo(new BsonString(prefix), RawValues.string(end));
    }

    private static boolean isAscii(BsonValue value) {
        return switch (value) {
            case BsonDocument document ->
                document.entrySet().stream()
                        .allMatch(field -> isAscii(new BsonString(field.getKey())) && isAscii(field.getValue()));
            case BsonArray array -> array.stream().allMatch(InvalidTextBounds::isAscii);
            default -> text(value).chars().allMatch(character -> character <= MAX_ASCII);
        };
    }

    private static String text(BsonValue value) {
        return switch (value) {
            case BsonString string -> string.getValue();
            case BsonSymbol symbol -> symbol.getSymbol();
            default -> "";
        };
    }
}
