package io.ostraka.acceptance.reference;

import org.bson.BsonDocument;

/** Projections of find. */
final class ProjectionFamily implements Family {
    @Override
    public Case generate(Draw random, Draw shared) {
        String path = Documents.path(random);
        BsonDocument command = random.percent(20)
                ? Draw.document(
                        "{find: '@coll', filter: {'%s': %s}, projection: {'%s.$': 1%s}}",
                        path,
                        random.word("1 2 {$gt:0} {$elemMatch:{$gt:0}}"),
                        random.pick(path, path.substring(0, 1), Documents.path(random)),
                        random.maybe(30, ", c: 1"))
                : Draw.document("{find: '@coll', projection: %s}", projection(random));
        return Case.of(Documents.collection(shared, 10), command);
    }

    static String projection(Draw random) {
        String flag = random.word("1 1 true 0 false");
        return "{"
                + random.join(1, 3, () -> switch (random.below(14)) {
                    case 0 -> "_id: " + random.word("0 0 1");
                    case 1, 2 ->
                        "'" + Documents.path(random) + "': {$slice: " + random.word("0 1 -1 2 [1,1] [-2,1] [-9,2] 1.5")
                                + "}";
                    case 3 ->
                        random.word("a b") + ": {$elemMatch: "
                                + random.pick(Conditions.operators(random, 0), Conditions.filter(random, 0)) + "}";
                    case 4, 5 ->
                        "'" + random.pick(Documents.path(random), "d") + "': "
                                + random.word(
                                        "'$a' '$b.a' 'x' null [1,'$c'] {$literal:1} '$$REMOVE' {a:1} {a:0} {b:'$c',a:1} {}");
                    default -> "'" + Documents.path(random) + "': " + flag;
                })
                + "}";
    }
}
