package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;

/** Updates with {@code $}, {@code $[]} and array filters. One condition decides {@code $}: with more, MongoDB's choice is unspecified. */
final class PositionalFamily implements Family {
    @Override
    public Case generate(Draw random, Draw shared) {
        Supplier<String> numbers = () -> random.array(1, 3, () -> random.word("1 2 3"));
        String elements = random.array(
                1,
                3,
                () -> random.percent(85)
                        ? "{a: " + random.word("1 2 3") + ", b: " + numbers.get() + "}"
                        : Documents.value(random, 2));
        BsonDocument document = Draw.document("{_id: 0, a: %s, b: %s}", elements, numbers.get());
        String query = random.pick(
                "'" + random.word("a.a a.b b a.0.b a.b.0 a.0.a") + "': " + condition(random),
                "a: {$elemMatch: {a: " + condition(random) + "}}");
        boolean matched = random.percent(40);
        String update = Updates.operators(
                random,
                () -> random.word(
                        matched
                                ? "a.$ a.$.a a.$.b a.$.c b.$ a.0.b.$ a.$.b.$[] a.0.a c.$"
                                : "a.$[i].a a.$[i].b a.$[i].c a.$[].a a.$[].b a.$[].d a.$[i] a.$[i].b.$[j] a.$[].b.$[k] b.$[j] b.$[k] b.$[] b.0"));
        String filters = Stream.of("i.a", "j", "k")
                .filter(path -> update.contains("$[" + path.charAt(0)))
                .map(path -> "{'" + path + "': " + condition(random) + "}")
                .collect(Collectors.joining(", "));
        return Case.of(
                        List.of(document),
                        Draw.document(
                                "{update: '@coll', updates: [{q: {%s}, u: %s, arrayFilters: [%s]}], writeConcern: {w: 1}}",
                                matched ? query : "", update, filters))
                .with(Case.Trait.WRITES);
    }

    private static String condition(Draw random) {
        return random.word(
                "1 2 {$gt:1} {$lt:3} {$gte:1} {$in:[2,3]} {$ne:2} {$exists:true} {$size:2} {$all:[2]} {$elemMatch:{$gt:1}} [1]");
    }

    @Override
    public Optional<String> intentional(Difference difference) {
        return Updates.intentional(difference);
    }
}
