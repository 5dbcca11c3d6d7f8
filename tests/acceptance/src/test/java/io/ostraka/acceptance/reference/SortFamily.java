package io.ostraka.acceptance.reference;

import java.util.Optional;
import org.bson.BsonDocument;

/** Sorts with skip and limit. The last key is {@code _id}, so the order is total. */
final class SortFamily implements Family {
    @Override
    public Case generate(Draw random, Draw shared) {
        String keys = random.join(
                1, random.percent(25) ? 2 : 1, () -> "'" + Documents.path(random) + "': " + random.word("1 -1"));
        if (random.percent(15)) {
            keys = "'a.a': " + random.word("1 -1") + ", '" + random.word("a a.b a.a.b a.b.a") + "': "
                    + random.word("1 -1");
        }
        BsonDocument command = Draw.document(
                "{find: '@coll', filter: {%s}, sort: {%s, _id: 1}, skip: %s, limit: %s}",
                random.maybe(30, "'" + Documents.path(random) + "': {$gte: 1}"),
                keys,
                random.word("0 0 2"),
                random.word("0 0 1 3"));
        return Conditions.anyLayout(shared, Case.of(Documents.collection(shared, 8), command));
    }

    @Override
    public boolean shrinks(String field) {
        return !field.equals("_id") && !field.equals("sort");
    }

    @Override
    public Optional<String> intentional(Difference difference) {
        boolean arrays = difference.kind() == Difference.Kind.ACCEPTED
                && difference.mongodb().messages().getLast().matches(".*(parallel arrays|Ambiguous field name).*");
        return arrays ? Optional.of("Sorting by several arrays") : Optional.empty();
    }
}
