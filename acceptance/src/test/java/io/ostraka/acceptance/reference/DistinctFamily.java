package io.ostraka.acceptance.reference;

import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonNumber;
import org.bson.BsonUndefined;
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
    public Optional<String> intentional(Difference difference) {
        if (difference.kind() != Difference.Kind.VALUE
                || !difference.input().setup().toString().contains("createIndexes")) {
            return Optional.empty();
        }
        return leaves(difference.mongodb()).equals(leaves(difference.ostraka()))
                ? Optional.of("distinct on an indexed field")
                : Optional.empty();
    }

    private static Set<BsonValue> leaves(Outcome outcome) {
        return leaves(outcome.replies().getLast().get("values"))
                .filter(value -> !value.isNull() && !(value instanceof BsonUndefined))
                .collect(Collectors.toSet());
    }

    private static Stream<BsonValue> leaves(BsonValue value) {
        return value.isArray() ? value.asArray().stream().flatMap(DistinctFamily::leaves) : Stream.of(value);
    }
}
