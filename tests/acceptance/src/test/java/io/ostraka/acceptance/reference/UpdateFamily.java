package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;

/** Updates of one document, including documents with repeated names. */
final class UpdateFamily implements Family {
    @Override
    public int weight() {
        return 200;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        String fields = random.percent(40)
                ? "a: " + random.array(0, 4, () -> Documents.value(random, 2))
                : Documents.fields(random, 3);
        String update = Updates.any(random);
        // The result of a pipeline on repeated names is undefined.
        BsonDocument document = Draw.document(
                "{_id: 0, %s}",
                fields
                        + random.maybe(
                                update.startsWith("[") ? 0 : 3,
                                random.pick(", 'a~2': 1", ", 'b~2': {a: 1, 'a~2': 2}")));
        return Case.of(
                        List.of(document),
                        Draw.document(
                                "{update: '@coll', updates: [{q: {_id: 0}, u: %s}], writeConcern: {w: 1}}", update))
                .with(Case.Trait.WRITES);
    }

    @Override
    public Optional<String> intentional(Difference difference) {
        return Updates.intentional(difference);
    }
}
