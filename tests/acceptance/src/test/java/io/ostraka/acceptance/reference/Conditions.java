package io.ostraka.acceptance.reference;

/** Generates filters for the documents of {@link Documents}. */
final class Conditions {
    private Conditions() {}

    static String filter(Draw random, int depth) {
        return "{" + clause(random, depth, "") + random.maybe(30, ", " + clause(random, depth, "~2")) + "}";
    }

    private static String clause(Draw random, int depth, String suffix) {
        if (depth > 0 && random.percent(15)) {
            return "'" + random.word("$and $or $or $nor") + suffix + "': "
                    + random.array(1, 3, () -> filter(random, depth - 1));
        }
        return "'" + Documents.path(random) + suffix + "': "
                + (random.percent(25) ? operand(random) : operators(random, depth));
    }

    static String operators(Draw random, int depth) {
        // Numbering every operator also keeps the JSON parser from reading $type and $regex as Extended JSON.
        return "{" + operator(random, depth).replaceFirst("([^:]+):", "'$1~1':")
                + random.maybe(20, ", " + operator(random, depth)) + "}";
    }

    private static String operand(Draw random) {
        return Documents.value(random, random.percent(25) ? 1 : 0);
    }

    private static String operator(Draw random, int depth) {
        if (random.percent(2)) {
            return random.word("$in $all $size $type $mod $not $elemMatch $exists $bitsAllSet $regex $options $nope")
                    + ": " + Documents.value(random, 1);
        }
        return switch (random.below(depth > 0 ? 17 : 13)) {
            case 0, 1, 2, 3, 4 -> random.word("$eq $ne $gt $gte $lt $lte") + ": " + operand(random);
            case 5, 6 -> random.word("$in $nin $all") + ": " + random.array(0, 3, () -> operand(random));
            case 7 -> "$exists: " + random.word("true false 1 0");
            case 8 -> "$size: " + random.below(3);
            case 9 -> "$type: " + random.word("'array' 'object' 'number' 'null' 'string' 16 1 -1 127 ['array','bool']");
            case 10 -> "$mod: [" + Documents.number(random) + ", " + random.word("0 1 -1 1.5") + "]";
            case 11 ->
                random.word("$bitsAllSet $bitsAnySet $bitsAllClear $bitsAnyClear") + ": "
                        + random.word("0 1 3 [] [0,1] [70] BinData(0,'Ag==')");
            case 12 -> "$regex: " + random.word("'a' '^a' '^' /^a/i '^a|b' '^ab?'");
            case 13 -> "$not: " + operators(random, depth - 1);
            case 14 -> "$elemMatch: " + operators(random, depth - 1);
            case 15 -> "$elemMatch: " + filter(random, depth - 1);
            default -> "$all: " + random.array(1, 2, () -> "{$elemMatch: " + filter(random, 0) + "}");
        };
    }

    /** Sometimes adds indexes or shards the collection; neither may change a result. */
    static Case anyLayout(Draw shared, Case input) {
        return switch (shared.below(10)) {
            case 0, 1 -> input.withSetup(index("{a: 1}"), index("{b: -1}"));
            case 2 -> input.withSetup(index("{'a.a': 1, _id: 1}"), index("{'a.b': 1}"), index("{b: 1}, sparse: true"));
            case 3 -> input.withSetup(index("{'$**': 1}"));
            case 4 -> input.shardedBy("{_id: 'hashed'}");
            case 5 ->
                input.withSetup(
                        index("{'a.a': 1, 'a.b': -1}"), index("{b: 1}, partialFilterExpression: {b: {$gt: 1}}"));
            default -> input;
        };
    }

    static String index(String keyAndOptions) {
        return "{createIndexes: '@coll', indexes: [{key: " + keyAndOptions + ", name: '"
                + keyAndOptions.replaceAll("\\W", "") + "'}]}";
    }
}
