package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;

/** Filters, sorts and updates under a collation. */
final class CollationFamily implements Family {
    @Override
    public Case generate(Draw random, Draw shared) {
        List<BsonDocument> documents = IntStream.range(0, 12)
                .mapToObj(id -> Draw.document(
                        "{_id: %s, s: %s, l: %s}", id, value(shared), shared.array(0, 3, () -> value(shared))))
                .toList();
        String collation = random.percent(20)
                ? "{locale: 'en', strength: 2}"
                : "{locale: '" + random.word("en en_US fr fr_CA de de@collation=phonebook sv tr es da cs ru ja zh")
                        + "', "
                        + random.join(
                                0,
                                3,
                                () -> random.word(
                                        "strength:1 strength:2 strength:3 strength:4 strength:5 caseLevel:true caseFirst:'upper' caseFirst:'lower' caseFirst:'off' numericOrdering:true alternate:'shifted' maxVariable:'space' backwards:true normalization:true"))
                        + "}";
        if (collation.matches(".*strength:[12].*")) {
            // These options need a higher strength.
            collation = collation
                    .replaceAll("caseFirst:'\\w+'|backwards:true", "normalization:false")
                    .replaceAll("fr_CA|da", "en");
        }
        String condition = random.pick(
                "{" + random.word("$eq $ne $gt $lte") + ": " + value(random) + "}",
                "{" + random.word("$in $nin $all") + ": " + random.array(1, 2, () -> value(random)) + "}");
        if (random.percent(15)) {
            String update = random.pick(
                    "$pull: {l: " + condition,
                    "$addToSet: {l: " + value(random),
                    "$max: {s: " + value(random),
                    "$push: {l: {$each: ['b'], $sort: 1}");
            return Case.of(
                            documents,
                            Draw.document(
                                    "{update: '@coll', updates: [{q: {}, u: {%s}}, multi: true, collation: %s}]}",
                                    update, collation))
                    .with(Case.Trait.WRITES);
        }
        Case input = Case.of(
                documents,
                Draw.document(
                        "{find: '@coll', filter: {%s}, sort: {s: 1, _id: 1}, projection: {s: 1}, collation: %s}",
                        random.maybe(70, random.word("s l") + ": " + condition), collation));
        return shared.percent(25)
                ? input.shardedBy("{_id: 'hashed'}")
                : input.withSetup(Conditions.index("{s: 1}, collation: {locale: 'en', strength: 2}"));
    }

    private static String value(Draw random) {
        String text = "'"
                + String.join(
                        "",
                        random.list(
                                1,
                                2,
                                () -> random.word(
                                        "a A ä á a\\u0301 ae å b c ch h i I ı ñ o ô ß ss z 2 10 02 - \\u0020 я あ ア 中")))
                + "'";
        return random.percent(90) ? text : random.pick("{x: " + text + "}", "[" + text + "]", "1", "null");
    }

    @Override
    public boolean shrinks(String field) {
        return !field.equals("_id") && !field.equals("sort");
    }
}
