package io.ostraka.acceptance.reference;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonSerializationException;
import org.bson.BsonString;
import org.bson.BsonValue;

/** The common parts of the families that generate expressions and pipelines. */
abstract class AggregationFamily implements Family {
    static final Grammar GRAMMAR = new Grammar("values", "expressions", "stages");
    static final String OTHER = "@coll_other";
    static final String HASHED_ID = "{_id: 'hashed'}";

    /** Fields that make the order of results deterministic. */
    private static final Set<String> ORDERING = Set.of("$sort", "sortBy", "key");

    private static final int MUTATED_PERCENT = 8;
    private static final int COLLATED_PERCENT = 10;

    @Override
    public Optional<String> intentional(Difference difference) {
        return AggregationDifferences.subject(difference);
    }

    /** An undecodable reply is a difference like any other. MongoDB sends one for {@code $convert} to binary subtype 2. */
    @Override
    public BsonDocument observe(Server server, BsonDocument command) {
        try {
            return server.drain(command);
        } catch (BsonSerializationException e) {
            return new BsonDocument("invalidBson", new BsonString(e.getMessage()));
        }
    }

    @Override
    public boolean shrinks(String field) {
        return !field.equals("_id") && !field.equals("pipeline") && !ORDERING.contains(field);
    }

    static List<BsonDocument> documents(String rule, int count, Draw random) {
        List<BsonDocument> documents = new ArrayList<>();
        for (int id = 0; id < count; id++) {
            documents.add(new BsonDocument("_id", new BsonInt32(id)));
            documents.getLast().putAll(GRAMMAR.generate(rule, random).asDocument());
        }
        return documents;
    }

    static BsonDocument aggregate(BsonValue pipeline, Draw random) {
        BsonDocument command = Draw.document("{aggregate: '@coll', cursor: {}}").append("pipeline", pipeline);
        return random.percent(COLLATED_PERCENT)
                ? command.append("collation", GRAMMAR.generate("Collation", random))
                : command;
    }

    /** Generates a value. Occasionally one of its parts is replaced, removed or extended, which tends to invalidate it. */
    static BsonValue mostlyValid(String rule, Draw random) {
        BsonValue value = GRAMMAR.generate(rule, random);
        if (random.percent(MUTATED_PERCENT)) {
            List<Runnable> mutations = new ArrayList<>();
            BsonValue replacement = GRAMMAR.generate("Value", random);
            for (BsonValue root : value.isArray() ? value.asArray() : List.of(value)) {
                collectMutations(root, replacement, mutations);
            }
            if (!mutations.isEmpty()) {
                random.pick(mutations).run();
            }
        }
        return value;
    }

    private static void collectMutations(BsonValue value, BsonValue replacement, List<Runnable> mutations) {
        if (value instanceof BsonDocument document) {
            mutations.add(() -> document.put("extra", replacement));
            document.forEach((name, field) -> {
                if (!ORDERING.contains(name)) {
                    mutations.add(() -> document.put(name, replacement));
                    mutations.add(() -> document.remove(name));
                    collectMutations(field, replacement, mutations);
                }
            });
        } else if (value instanceof BsonArray array) {
            mutations.add(() -> array.add(replacement));
            for (BsonValue element : array) {
                mutations.add(() -> array.set(array.indexOf(element), replacement));
                collectMutations(element, replacement, mutations);
            }
        }
    }
}
