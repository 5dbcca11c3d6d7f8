package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;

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
        return Updates.intentional(difference);
    }

    /** The collection is empty, so a list of two patterns matches as little as an empty one, but MongoDB cannot tell. */
    @Override
    public Optional<Equivalent> equivalent(Case input) {
        BsonDocument command = input.commands().getFirst().clone();
        if (command.get("updates") instanceof BsonArray updates
                && !updates.isEmpty()
                && updates.getFirst() instanceof BsonDocument statement) {
            statement.computeIfPresent("q", (_, filter) -> fillEmptyLists(filter));
        }
        return command.equals(input.commands().getFirst())
                ? Optional.empty()
                : Optional.of(
                        new Equivalent("Upserts with impossible conditions", input.withCommands(List.of(command))));
    }

    private static BsonValue fillEmptyLists(BsonValue value) {
        if (value instanceof BsonArray array) {
            array.forEach(UpsertFamily::fillEmptyLists);
        } else if (value instanceof BsonDocument document) {
            document.replaceAll((name, operand) -> name.matches("\\$(in|all)(~\\d)?") && operand.equals(new BsonArray())
                    ? BsonArray.parse("[/a/, /b/]")
                    : fillEmptyLists(operand));
        }
        return value;
    }
}
