package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;

/** Deletes, multi-updates and findAndModify, selected by arbitrary filters. */
final class SelectedWriteFamily implements Family {
    @Override
    public Case generate(Draw random, Draw shared) {
        String filter = Conditions.filter(random, 1);
        BsonDocument command = switch (random.below(4)) {
            case 0 -> Draw.document("{delete: '@coll', deletes: [{q: %s, limit: 0}]}", filter);
            case 1 ->
                Draw.document(
                        "{update: '@coll', updates: [{q: %s, u: {$inc: {n: 1}, $unset: {a: 1}}, multi: true}]}",
                        filter);
            default ->
                Draw.document(
                        "{%s: '@coll', query: %s, sort: {_id: %s}, fields: %s, %s}",
                        random.word("findAndModify findandmodify"),
                        random.pick(filter, "{}"),
                        random.word("1 -1"),
                        ProjectionFamily.projection(random),
                        random.percent(30)
                                ? "remove: true"
                                : "update: " + Updates.any(random) + ", new: " + random.percent(50));
        };
        return Conditions.anyLayout(
                shared, Case.of(Documents.collection(random, 6), command).with(Case.Trait.WRITES));
    }

    @Override
    public boolean shrinks(String field) {
        return !Set.of("_id", "sort", "multi").contains(field);
    }

    @Override
    public Optional<String> intentional(Difference difference) {
        return Updates.intentional(difference);
    }

    /** MongoDB's wildcard index misses matches. Its mongos does not validate a {@code findAndModify} that matches nothing. */
    @Override
    public Optional<Equivalent> equivalent(Case input) {
        Case plain = new Case(List.of(), input.data(), input.commands(), Set.of(Case.Trait.WRITES));
        if (input.setup().toString().contains("$**")) {
            return Optional.of(new Equivalent("Wildcard indexes", plain));
        }
        if (!input.has(Case.Trait.SHARDED)
                || !input.commands().getFirst().getFirstKey().equalsIgnoreCase("findAndModify")) {
            return Optional.empty();
        }
        return Optional.of(new Equivalent("Invalid writes that match nothing", plain));
    }

    /** For a remove that matches nothing, mongos adds {@code updatedExisting} on some routes and not on others. */
    @Override
    public BsonDocument observe(Server server, BsonDocument command) {
        BsonDocument reply = server.run(command);
        if (command.containsKey("remove") && reply.get("lastErrorObject") instanceof BsonDocument result) {
            result.remove("updatedExisting", BsonBoolean.FALSE);
        }
        return reply;
    }
}
