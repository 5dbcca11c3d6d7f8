package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.bson.BsonDocument;

/** Unusual and invalid arguments of the CRUD commands. */
final class ArgumentFamily implements Family {
    private static final String VALUES =
            "0 1 2 -1 1.5 -0.5 NumberLong(2) NumberDecimal('2') NaN true false null 'a' {} []";

    @Override
    public int weight() {
        return 30;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        List<BsonDocument> documents = IntStream.range(0, 4)
                .mapToObj(id -> Draw.document("{_id: %s, a: %s}", id, -id))
                .toList();
        if (random.percent(10)) {
            return Case.of(
                            documents,
                            Draw.document(
                                    "{insert: '@coll', documents: [%s]}",
                                    random.word(
                                            "{_id:8,'_id~2':9} {a:1,'a~2':2} {a:1,_id:9} {_id:[]} {_id:/a/} {_id:undefined} {_id:{$a:1}} {_id:{a:{$b:1}}} {_id:{$ref:'c',$id:1}} {_id:{a:[1]}} {$a:1} {'a.b':1} {'':1} {_id:1.0}")))
                    .with(Case.Trait.WRITES);
        }
        String command = switch (random.below(8)) {
            case 0, 1, 2 ->
                "find: '@coll', "
                        + random.word(
                                "skip limit batchSize singleBatch filter sort projection hint collation returnKey min let comment")
                        + ": " + random.word(VALUES);
            case 3 -> "count: '@coll', " + random.word("skip limit query hint fields") + ": " + random.word(VALUES);
            case 4 ->
                "distinct: '@coll', key: " + random.word("'a' '' 'a.' '.a' '$a' 1")
                        + random.maybe(50, ", query: " + random.word(VALUES));
            case 5 ->
                "find: '@coll', sort: {" + random.word("a a a $natural 'a.$x' 'a..x' '' 'a.' $a") + ": "
                        + random.pick("-1", random.word(VALUES)) + "}";
            case 6 ->
                "find: '@coll', projection: "
                        + random.word(
                                "{'':1} {'a.':1} {$a:1} {'a.$.b':1} {'$':1} {'a.$':0} {'a.$':'x'} {a:1,'a~2':1} {a:{$slice:'x'}} {a:{$slice:[1,0]}} {a:{$slice:[1]}} {a:{$elemMatch:1}} {'a.b':{$elemMatch:{}}} {a:{'b.c':1}} {'_id.a':1} {a:{$meta:'x'}}");
            default ->
                "find: '@coll', "
                        + random.join(
                                1,
                                2,
                                () -> random.word(
                                        "returnKey:true sort:{_id:-1} sort:{a:1} filter:{_id:1} filter:{_id:{$gt:1}} hint:{_id:1} hint:{$natural:-1} maxTimeMS:10000.5 maxTimeMS:-1 oplogReplay:true"));
        };
        Case input = Case.of(documents, Draw.document("{" + command + "}"));
        return command.startsWith("distinct") ? input.with(Case.Trait.UNORDERED) : input;
    }

    @Override
    public Optional<String> intentional(Difference difference) {
        boolean nestedDollar = difference.commandText().contains("{_id:{a:{$b:")
                && difference.mongodb().codes().equals(List.of(52));
        return nestedDollar ? Optional.of("Dollar-prefixed names") : Optional.empty();
    }
}
