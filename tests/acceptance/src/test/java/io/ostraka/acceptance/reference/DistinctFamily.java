package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonNumber;
import org.bson.BsonValue;

/** The distinct command. */
final class DistinctFamily implements Family {
    @Override
    public int weight() {
        return 50;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        BsonDocument command = Draw.document(
                "{distinct: '@coll', key: '%s', query: %s}",
                Documents.path(random), random.pick("{}", Conditions.filter(random, 0)));
        return Conditions.anyLayout(
                shared, Case.of(Documents.collection(shared, 10), command).with(Case.Trait.UNORDERED));
    }

    /** Which of several equal values, such as 1 and 1.0, is returned depends on the plan. */
    @Override
    public BsonDocument observe(Server server, BsonDocument command) {
        BsonDocument reply = server.run(command);
        reply.computeIfPresent("values", (name, values) -> withDoubles(values));
        return reply;
    }

    private static BsonValue withDoubles(BsonValue value) {
        if (value instanceof BsonArray array) {
            array.replaceAll(DistinctFamily::withDoubles);
        } else if (value instanceof BsonDocument document) {
            document.replaceAll((name, field) -> withDoubles(field));
        }
        return value instanceof BsonNumber number ? new BsonDouble(number.doubleValue() + 0.0) : value;
    }

    /** With an index, MongoDB returns the keys of missing fields and empty arrays, and unwraps nested arrays. */
    @Override
    public Optional<Equivalent> equivalent(Case input) {
        BsonDocument scan = input.commands().getFirst().clone().append("hint", Draw.document("{$natural: 1}"));
        return input.setup().stream().anyMatch(command -> command.containsKey("createIndexes"))
                ? Optional.of(new Equivalent("distinct on an indexed field", input.withCommands(List.of(scan))))
                : Optional.empty();
    }
}
