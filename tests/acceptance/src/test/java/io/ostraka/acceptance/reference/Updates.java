package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonArray;

/** Generates updates for the documents of {@link Documents}. */
final class Updates {
    private Updates() {}

    /** Operators, a replacement or a pipeline. */
    static String any(Draw random) {
        return switch (random.below(12)) {
            case 0 ->
                "{" + random.maybe(30, "_id: " + random.word("0 0 0.0 1 [] {x:1}") + ", ") + Documents.fields(random, 1)
                        + "}";
            case 1 ->
                random.array(
                        0,
                        2,
                        () -> random.word(
                                "{$set:{c:'$a'}} {$set:{'a.b':'$b'}} {$unset:'a'} {$unset:'_id'} {$project:{b:1}} {$replaceWith:{b:'$a',_id:'$_id'}} {$replaceWith:{c:1}} {$set:{_id:7}} {$set:{_id:0.0}}"));
            default ->
                operators(
                        random,
                        () -> random.percent(6)
                                ? random.word("_id _id.x a.$k $k a.01 a.5 a.10 b.9 b.10 a..b a.$[] a.$[].b d.e")
                                : Documents.path(random));
        };
    }

    static String operators(Draw random, Supplier<String> paths) {
        String update =
                "{" + operator(random, paths, "") + random.maybe(35, ", " + operator(random, paths, "~2")) + "}";
        // Two spellings of one array position crash MongoDB 8.0.23.
        return update.contains("'a.01") && update.contains("'a.1") ? operators(random, paths) : update;
    }

    private static String operator(Draw random, Supplier<String> paths, String suffix) {
        String name = random.word(
                "$set $set $set $unset $inc $mul $min $max $rename $push $push $addToSet $pop $pull $pull $pullAll $bit $setOnInsert");
        return "'" + name + suffix + "': {'" + paths.get() + "': " + argument(random, name)
                + random.maybe(15, ", '" + paths.get() + "~2': " + argument(random, name)) + "}";
    }

    private static String argument(Draw random, String operator) {
        Supplier<String> value = () -> Documents.value(random, random.below(3));
        return switch (random.percent(3) ? "" : operator) {
            case "$inc", "$mul" -> Documents.number(random);
            case "$rename" -> "'" + random.pick("d", "d.e", Documents.path(random)) + "'";
            case "$push" ->
                random.percent(30)
                        ? value.get()
                        : "{$each: " + random.array(0, 3, value)
                                + random.maybe(
                                        40,
                                        ", $sort: "
                                                + random.word(
                                                        "1 -1 {a:1} {a:-1} {'a.b':1} {'a.0':1} {b:-1,a:1} {'0':1} {a:2}"))
                                + random.maybe(40, ", $slice: " + random.word("0 1 2 -1 -2 3.0 -9223372036854775808"))
                                + random.maybe(30, ", $position: " + random.word("0 1 -1 9 -9")) + "}";
            case "$addToSet" -> random.percent(50) ? value.get() : "{$each: " + random.array(0, 3, value) + "}";
            case "$pop" -> random.word("1 -1 1.0");
            case "$pull" -> random.pick(value.get(), Conditions.operators(random, 1), Conditions.filter(random, 1));
            case "$pullAll" -> random.array(0, 3, value);
            case "$bit" ->
                "{" + random.join(1, 2, () -> random.word("and or xor") + ": " + random.word("1 6 -1 NumberLong(3)"))
                        + "}";
            default -> value.get();
        };
    }

    /** Recognizes the documented differences of updates. */
    static Optional<String> intentional(Difference difference) {
        String command = difference.commandText();
        if (difference.mongodb().messages().toString().contains("unknown top level operator: $not")
                && command.contains("$pull")) {
            return Optional.of("$pull with $not");
        }
        boolean onlyCount = difference.kind() == Difference.Kind.VALUE
                && difference.mongodb().replies().equals(List.of(Draw.document("{n: 1, nModified: 1, ok: 1.0}")))
                && difference.ostraka().replies().equals(List.of(Draw.document("{n: 1, nModified: 0, ok: 1.0}")))
                && Outcome.identical(
                        new BsonArray(difference.input().data().get("@coll")),
                        difference.mongodb().stored().get("@coll"));
        return onlyCount && command.matches(".*u:(\\[|\\{\\$).*") ? Optional.of("nModified") : Optional.empty();
    }
}
