package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;

/** Sequences of createIndexes, collMod and dropIndexes, followed by listIndexes. */
final class IndexOptionFamily implements Family {
    @Override
    public int weight() {
        return 8;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        String key = random.percent(60) ? "{a:1}" : key(random);
        return Case.of(
                        List.of(),
                        create(random, key),
                        switch (random.below(3)) {
                            case 0 -> create(random, random.percent(70) ? key : key(random));
                            case 1 ->
                                Draw.document(
                                        "{dropIndexes: '@coll', index: %s}",
                                        random.word("'x' '*' '_id_' ['x'] ['x','y'] [] {_id:1} {z:1} " + key));
                            default -> modify(random, key);
                        },
                        Draw.document("{listIndexes: '@coll'}"))
                .with(Case.Trait.FRESH, Case.Trait.UNORDERED)
                .withSetup("{create: '@coll'" + random.maybe(15, ", collation: {locale: 'de'}") + "}");
    }

    private static String key(Draw random) {
        return random.word(
                "{a:-1} {a:1.0} {a:1,b:-1} {'a.b':1} {a:'hashed'} {a:'text'} {a:'2d'} {a:'2dsphere'} {'$**':1} {'a.$**':1} {_id:1} {a:0} {}");
    }

    private static BsonDocument create(Draw random, String key) {
        return Draw.document(
                "{createIndexes: '@coll', indexes: [{key: %s, name: '%s', %s}]}",
                key,
                random.word("x x x y"),
                random.join(
                        0,
                        2,
                        () -> random.word(
                                "unique:true unique:false sparse:true sparse:false sparse:1 background:true background:false hidden:true v:2 expireAfterSeconds:5 expireAfterSeconds:7.0"
                                        + " expireAfterSeconds:'x' partialFilterExpression:{b:1} partialFilterExpression:{b:{$eq:1}} partialFilterExpression:{b:{$ne:1}}"
                                        + " collation:{locale:'fr'} collation:{locale:'simple'} collation:{} wildcardProjection:{a:1} weights:{a:2} bits:26 '2dsphereIndexVersion':3 nope:1")));
    }

    @Override
    public BsonDocument observe(Server server, BsonDocument command) {
        return DdlReplies.observe(server, command);
    }

    @Override
    public boolean shrinks(String field) {
        return field.equals("indexes");
    }

    private static BsonDocument modify(Draw random, String key) {
        // MongoDB 8.0.23 aborts when collMod gives an index an option that its type does not support.
        boolean ordinary = !key.contains("$**") && !key.contains(":'");
        return Draw.document(
                "{collMod: '@coll', index: {%s, %s}}",
                random.pick("name: 'x'", "keyPattern: " + key),
                random.word("hidden:true hidden:false"
                        + (ordinary
                                ? " expireAfterSeconds:5 expireAfterSeconds:9 expireAfterSeconds:-1 prepareUnique:true prepareUnique:false unique:true"
                                : "")));
    }

    @Override
    public Optional<String> intentional(Difference difference) {
        boolean hidden = difference.kind() == Difference.Kind.ACCEPTED
                && difference.mongodb().codes().equals(List.of(85))
                && difference.commandText().contains("hidden");
        if (difference.kind() == Difference.Kind.ACCEPTED
                && difference.mongodb().messages().toString().contains("not valid for an _id index")) {
            return Optional.of("Options on the _id index");
        }
        if (hidden) {
            return Optional.of("Creating a hidden index again");
        }
        return Optional.empty();
    }
}
