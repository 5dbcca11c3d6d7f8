package io.ostraka.acceptance.reference;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/** The shards to which a router sends a filter, with equal chunks on both clusters. */
final class TargetingFamily implements Family {
    /** A shard key and the two bounds that divide it among three shards. */
    private record Layout(String key, String first, String second, String end) {}

    private static final List<String> VALUES =
            List.of("0", "1", "1.0", "2", "2.5", "3", "'a'", "'A'", "'b'", "null", "true", "{x:1}");

    private static final List<Layout> LAYOUTS = List.of(
            new Layout("{a: 1}", "{a: 1}", "{a: 3}", "{a: MaxKey}"),
            new Layout("{a: 1, b: 1}", "{a: 1, b: 2}", "{a: 'a', b: MinKey}", "{a: MaxKey, b: MaxKey}"),
            new Layout(
                    "{a: 1, b: 'hashed'}",
                    "{a: 1, b: NumberLong(0)}",
                    "{a: 2, b: NumberLong(0)}",
                    "{a: MaxKey, b: MaxKey}"));

    @Override
    public int weight() {
        return 20;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        Layout layout = shared.pick(LAYOUTS);
        String command =
                random.pick("find: '@coll', filter", "count: '@coll', query", "distinct: '@coll', key: '_id', query");
        String filter = filter(random, 1) + random.maybe(15, ", collation: {locale: 'de', strength: 2}");
        List<BsonDocument> documents = new ArrayList<>();
        for (String a : VALUES) {
            VALUES.forEach(b -> documents.add(Draw.document("{_id: %s, a: %s, b: %s}", documents.size(), a, b)));
        }
        return Case.of(documents, Draw.document("{%s: %s}", command, filter))
                .with(Case.Trait.UNORDERED)
                .shardedBy(layout.key)
                .withSetup(move(layout.second, layout.end, 2), move(layout.first, layout.second, 1));
    }

    private static String move(String min, String max, int shard) {
        return "{moveRange: '@db.@coll', min: " + min + ", max: " + max + ", toShard: '@shard" + shard
                + "', $db: 'admin'}";
    }

    private static String filter(Draw random, int depth) {
        if (depth > 0 && random.percent(25)) {
            return "{$or: " + random.array(1, 3, () -> filter(random, depth - 1)) + "}";
        }
        return "{" + random.word("a a a a c") + ": " + condition(random) + random.maybe(40, ", b: " + condition(random))
                + "}";
    }

    private static String condition(Draw random) {
        Supplier<String> value = () -> random.pick(VALUES);
        return switch (random.below(6)) {
            case 0, 1, 2 -> value.get();
            case 3 -> "{" + random.word("$gt $gte $lt $lte $ne") + ": " + random.word("0 1 2 3 'a'") + "}";
            case 4 -> "{" + random.word("$in $in $nin") + ": " + random.array(1, 3, value) + "}";
            default ->
                random.word(
                        "/^a/ /b/ {$exists:false} {$exists:true} {$type:'string'} {$gte:1,$lt:3} {$not:{$gt:0}} {$all:[2]}");
        };
    }

    @Override
    public BsonDocument observe(Server server, BsonDocument command) {
        BsonDocument reply =
                server.run(new BsonDocument("explain", command).append("verbosity", new BsonString("queryPlanner")));
        if (!(reply.get("queryPlanner") instanceof BsonDocument planner)) {
            return reply;
        }
        return server.drain(command)
                .append(
                        "shards",
                        new BsonArray(planner.getDocument("winningPlan").getArray("shards").stream()
                                .map(shard -> server.shards()
                                        .indexOf(shard.asDocument()
                                                .getString("shardName")
                                                .getValue()))
                                .sorted()
                                .map(BsonInt32::new)
                                .toList()));
    }

    /** Asking fewer shards is correct if the result is the same. */
    @Override
    public Optional<String> intentional(Difference difference) {
        BsonDocument mongodb = difference.mongodb().replies().getLast().clone();
        BsonDocument ostraka = difference.ostraka().replies().getLast().clone();
        boolean fewer = mongodb.remove("shards") instanceof BsonArray theirs
                && ostraka.remove("shards") instanceof BsonArray ours
                && theirs.containsAll(ours);
        return Optional.of("Shards targeted")
                .filter(_ -> difference.kind() == Difference.Kind.VALUE && fewer && mongodb.equals(ostraka));
    }
}
