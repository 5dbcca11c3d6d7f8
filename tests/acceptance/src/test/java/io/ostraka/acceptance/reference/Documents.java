package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;

/** Generates small documents over few names and values, so that random paths and conditions often match. */
final class Documents {
    private Documents() {}

    static List<BsonDocument> collection(Draw random, int size) {
        return IntStream.range(0, size)
                .mapToObj(id -> Draw.document("{_id: %s, %s}", id, fields(random, 3)))
                .toList();
    }

    static String fields(Draw random, int depth) {
        return random.join(1, 3, () -> random.word("a a a b b c") + ": " + value(random, depth));
    }

    static String value(Draw random, int depth) {
        return switch (depth == 0 ? 0 : random.below(10)) {
            case 0, 1, 2, 3 -> scalar(random);
            case 4, 5 -> object(random, depth);
            case 6 -> random.array(0, 4, () -> scalar(random));
            case 7 -> random.array(1, 3, () -> object(random, depth));
            default -> random.array(0, 3, () -> value(random, depth - 1));
        };
    }

    static String object(Draw random, int depth) {
        return "{" + random.join(0, 3, () -> random.word("a a a a a b b b b c '0'") + ": " + value(random, depth - 1))
                + "}";
    }

    static String scalar(Draw random) {
        return switch (random.below(10)) {
            case 0, 1, 2, 3, 4 -> random.word("0 1 1 2 2 3 5 -1");
            case 5 -> number(random);
            case 6, 7 -> random.word("'' 'a' 'A' 'b' 'ab' 'é' '1' '10'");
            case 8 -> random.word("null null true false");
            default ->
                random.word(
                        "MinKey MaxKey {$date:0} {$date:-1} Timestamp(1,2) BinData(0,'Aw==') BinData(5,'AAE=') /a/ /^a/i ObjectId('000000010000000000000001') {$code:'a'}");
        };
    }

    static String number(Draw random) {
        return random.percent(60)
                ? random.word(
                        "0 1 2 -3 1.0 2.5 -0.0 0.1 NumberLong(1) NumberLong(2) NumberDecimal('1.0') NumberDecimal('2.50')")
                : random.word(
                        "NaN Infinity -Infinity 1e300 2147483647 -2147483648 9007199254740993 9007199254740992.0 9223372036854775807 -9223372036854775808 NumberDecimal('NaN') NumberDecimal('0.1')");
    }

    /** An unquoted path, sometimes with array positions. */
    static String path(Draw random) {
        return random.word("a a a b b c")
                + (random.percent(50)
                        ? ""
                        : random.word(".a .a .b .b .0 .1") + random.maybe(30, random.word(".a .b .0 .1")));
    }
}
