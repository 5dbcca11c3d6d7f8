package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.Optional;

/** Upserts into an empty collection, which build their document from the filter. */
final class UpsertFamily implements Family {
    @Override
    public Case generate(Draw random, Draw shared) {
        String filter = random.percent(50)
                ? Conditions.filter(random, 1)
                : "{"
                        + random.join(
                                0,
                                3,
                                () -> "'" + random.pick(Documents.path(random), random.word("_id _id _id.x d e"))
                                        + "': " + Documents.value(random, 1))
                        + random.maybe(3, " $expr: {$eq: ['$a', 1]}") + "}";
        Case input = Case.of(
                        List.of(),
                        Draw.document(
                                "{update: '@coll', updates: [{q: %s, u: %s, upsert: true}], writeConcern: {w: 1}}",
                                filter, Updates.any(random)))
                .with(Case.Trait.WRITES);
        // MongoDB copies several equality conditions in an order that changes from run to run.
        return filter.contains(",") ? input.with(Case.Trait.ANY_FIELD_ORDER) : input;
    }

    @Override
    public Optional<String> intentional(Difference difference) {
        boolean emptyList = difference.commandText().matches(".*\\$(in|nin|all)(~1)?:\\[].*,u:.*");
        return emptyList
                ? Optional.of("Upserts with redundant or impossible conditions")
                : Updates.intentional(difference);
    }
}
