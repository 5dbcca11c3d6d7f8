package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;

/** The hash of a value, both as an expression and as the key that a hashed index stores. */
final class HashFamily implements Family {
    @Override
    public int weight() {
        return 40;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        if (random.percent(20)) {
            List<BsonDocument> documents = IntStream.range(0, 12)
                    .mapToObj(id -> Draw.document(
                            "{_id: %s, a: %s}",
                            id, shared.percent(60) ? Documents.scalar(shared) : Documents.object(shared, 2)))
                    .toList();
            return Case.of(
                            documents,
                            Draw.document(
                                    "{find: '@coll', hint: {a: 'hashed'}, %s: {a: %s}}",
                                    random.word("min max"), random.anyLong()))
                    .with(Case.Trait.UNORDERED)
                    .withSetup(Conditions.index("{a: 'hashed'}"));
        }
        return Case.of(
                List.of(Draw.document("{_id: 0}")),
                Draw.document(
                        "{aggregate: '@coll', pipeline: [{$project: {h: {$toHashedIndexKey: {$literal: %s}}}}], cursor: {}}",
                        random.percent(25) ? Documents.number(random) : Documents.value(random, 2)));
    }
}
