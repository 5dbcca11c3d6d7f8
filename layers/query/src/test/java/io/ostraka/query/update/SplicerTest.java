package io.ostraka.query.update;

import static io.ostraka.query.TestRun.CONTEXT;
import static io.ostraka.query.TestRun.doc;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.query.filter.FilterParser;
import java.util.List;
import java.util.SplittableRandom;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;

class SplicerTest {
    private static final List<String> OPERATORS = List.of(
            "$set",
            "$unset",
            "$inc",
            "$mul",
            "$min",
            "$max",
            "$push",
            "$addToSet",
            "$pop",
            "$pull",
            "$rename",
            "$setOnInsert");
    private final SplittableRandom random = new SplittableRandom(1);

    private static Updater updater(BsonDocument update) {
        return Updater.of(
                UpdateParser.parse(RawCursor.of(update), List.of()),
                FilterParser.parse(doc("{a: 1}")),
                new UpdateContext(CONTEXT, ObjectId::new));
    }

    private String oneOf(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private String value(int depth) {
        return switch (random.nextInt(depth == 0 ? 1 : 3)) {
            case 0 -> oneOf("1", "1", "2.5", "'b.c'", "null", "[]", "{}");
            case 1 -> "[" + value(depth - 1) + ", " + value(depth - 1) + "]";
            default -> "{a: " + value(depth - 1) + ", " + oneOf("b", "'0'") + ": " + value(depth - 1) + "}";
        };
    }

    private BsonDocument update() {
        BsonDocument update = new BsonDocument();
        for (int i = random.nextInt(3); i >= 0; i--) {
            String path = oneOf("a", "a", "b", "b", "c", "_id")
                    + oneOf("", "", ".a", ".c", ".0", ".01", ".3", ".$", ".$[]")
                    + oneOf("", "", ".b", ".1");
            String operator = OPERATORS.get(random.nextInt(OPERATORS.size()));
            String operand = oneOf(
                    "1",
                    operator.equals("$push")
                            ? "{$each: [3, 2]" + oneOf("}", ", $slice: -1}", ", $position: 0}", ", $sort: 1}")
                            : value(1));
            update.put(operator, BsonDocument.parse("{'" + path + "': " + operand + "}"));
        }
        return update;
    }

    private static String outcome(String fields, BsonDocument update, int paddingBytes) {
        String padding = "x".repeat(paddingBytes);
        RawDocument slice = doc("{outer: {_id: 1, padding: '" + padding + "', " + fields + "}}")
                .find("outer")
                .document();
        try {
            return updater(update)
                    .apply(slice)
                    .map(after -> {
                        assertThat(RawDocument.of(after.toBson())).isEqualTo(after);
                        return after.toBson().append("padding", BsonNull.VALUE).toJson();
                    })
                    .orElse("unchanged");
        } catch (CommandException e) {
            return e.code() + e.getMessage();
        }
    }

    @Test
    void aLargeDocumentChangesExactlyAsASmallOneDoes() {
        int changed = 0;
        for (int i = 0; i < 4_000; i++) {
            String fields = "a: " + value(2) + ", b: " + value(3);
            BsonDocument update = update();
            String expected = outcome(fields, update, 1);
            assertThat(outcome(fields, update, Updater.MIN_SPLICED_BYTES))
                    .as("%s on %s", update, fields)
                    .isEqualTo(expected);
            changed += expected.startsWith("{") ? 1 : 0;
        }
        assertThat(changed).isGreaterThan(500);
    }

    @Test
    void doesNotDecodeTheArrayThatItChanges() {
        RawDocument large = doc("{_id: 1, a: [" + "{n: 0}, ".repeat(10_000) + "1]}");
        for (String update : List.of("{$push: {a: 2}}", "{$inc: {'a.500.n': 1}}", "{$set: {'a.$': 3}}")) {
            assertThat(Decoding.guarded(
                            bytes -> {
                                throw new AssertionError(update + " decoded " + bytes);
                            },
                            () -> updater(BsonDocument.parse(update)).apply(large)))
                    .isPresent();
        }
    }
}
