package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;

/** Queries on scalar fields, which allow exact bounds, covered projections, index order and targeting by shard key. */
final class CompoundIndexFamily implements Family {
    @Override
    public Case generate(Draw random, Draw shared) {
        List<BsonDocument> documents = IntStream.range(0, 20)
                .mapToObj(id -> Draw.document(
                        "{_id: %s, a: %s, b: %s%s}",
                        id, key(shared), key(shared), shared.maybe(70, ", c: " + key(shared))))
                .toList();
        String filter = random.percent(25) ? "{$or: " + random.array(2, 3, () -> filter(random)) + "}" : filter(random);
        BsonDocument command = random.percent(20)
                ? Draw.document("{aggregate: '@coll', pipeline: [{$match: %s}, {$count: 'n'}], cursor: {}}", filter)
                : Draw.document(
                        "{find: '@coll', filter: %s, sort: %s, projection: %s, limit: %s}",
                        filter,
                        random.word("{a:1,b:-1,_id:1} {a:-1,b:1,_id:-1} {b:-1,_id:1} {c:1,_id:1} {_id:-1}"),
                        random.word("{} {a:1,_id:0} {b:1,_id:0} {_id:1}"),
                        random.word("0 0 3"));
        Case input = Case.of(documents, command);
        input = shared.percent(20) ? input.shardedBy("{a: 'hashed'}") : input;
        return input.withSetup(
                Conditions.index("{a: 1, b: -1, _id: 1}"),
                Conditions.index(shared.pick("{c: 1}", "{c: 1}, sparse: true", "{c: 'hashed'}")));
    }

    private static String key(Draw random) {
        return random.percent(20)
                ? Documents.number(random)
                : random.word("0 1 1 2 3 5 'a' 'ab' 'b' '' null true MinKey MaxKey {a:1} {$date:0}");
    }

    private static String filter(Draw random) {
        return "{"
                + random.join(
                        1,
                        2,
                        () -> random.percent(10)
                                ? "$expr: {" + random.word("$eq $lt $gte") + ": ['$" + random.word("a c") + "', "
                                        + key(random) + "]}"
                                : random.word("a a b c") + ": "
                                        + (random.percent(30) ? key(random) : Conditions.operators(random, 1)))
                + "}";
    }

    @Override
    public boolean shrinks(String field) {
        return !field.equals("_id") && !field.equals("sort");
    }
}
