package io.ostraka.router.target;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.analysis.LeadingFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Finds the queries that a pipeline sends to other collections. */
@NullMarked
public final class JoinFilters {
    /**
     * The conditions with which a stage reads another collection.
     *
     * @param localField the field of {@code source} that supplies the value; empty unless shards can run the join
     * @param fields the fields that must equal values of the source document
     */
    public record ForeignFilter(
            String stage,
            String source,
            String collection,
            Optional<String> localField,
            List<String> fields,
            BsonDocument constants) {
        /** Returns the filter, with a placeholder for each value of the source document. */
        public BsonDocument example() {
            BsonDocument filter = constants.clone();
            fields.forEach(field -> filter.put(field, new BsonInt32(0)));
            return filter;
        }
    }

    /** The stages after which shards can still run a join. */
    private static final Set<String> STREAMING_STAGES =
            Set.of("$match", "$project", "$set", "$addFields", "$unset", "$unwind", "$lookup");

    private final List<ForeignFilter> reads = new ArrayList<>();

    private JoinFilters() {}

    public static List<ForeignFilter> of(String source, BsonArray stages) {
        return of(source, stages, true);
    }

    /** Returns the reads of a pipeline. One that is nested in a join does not start on shards. */
    public static List<ForeignFilter> of(String source, BsonArray stages, boolean startsOnShards) {
        JoinFilters parser = new JoinFilters();
        parser.visit(source, stages, startsOnShards);
        return parser.reads;
    }

    private static BsonArray stagesOf(BsonDocument document) {
        return document.getArray("pipeline", new BsonArray());
    }

    private void visit(String source, BsonArray stages, boolean startsOnShards) {
        boolean onShards = startsOnShards;
        for (BsonValue stage : stages) {
            for (Map.Entry<String, BsonValue> entry : stage.asDocument().entrySet()) {
                String name = entry.getKey();
                BsonValue argument = entry.getValue();
                onShards &= STREAMING_STAGES.contains(name);
                switch (name) {
                    case "$facet" ->
                        argument.asDocument().values().forEach(facet -> visit(source, facet.asArray(), false));
                    case "$lookup", "$graphLookup", "$unionWith" ->
                        add(
                                name,
                                source,
                                argument.isString() ? new BsonDocument("coll", argument) : argument.asDocument(),
                                onShards);
                    default -> {}
                }
            }
        }
    }

    private void add(String stage, String source, BsonDocument spec, boolean onShards) {
        if (!(spec.get("from", spec.get("coll")) instanceof BsonString from)) {
            return;
        }
        Set<String> fields = new TreeSet<>();
        if (spec.get("foreignField", spec.get("connectToField")) instanceof BsonString field) {
            fields.add(field.getValue());
        }
        BsonDocument constants = new BsonDocument();
        List<RawDocument> pipeline = stagesOf(spec).stream()
                .map(each -> RawDocument.of(each.asDocument()))
                .toList();
        Set<String> variables = spec.get("let") instanceof BsonDocument let ? let.keySet() : Set.of();
        split(LeadingFilter.of(pipeline, variables), constants, fields);
        split(spec.getDocument("restrictSearchWithMatch", new BsonDocument()), constants, fields);
        fields.forEach(FieldPath::of);

        Optional<String> local = onShards && fields.size() == 1 && spec.get("localField") instanceof BsonString field
                ? Optional.of(field.getValue())
                : Optional.empty();
        reads.add(new ForeignFilter(stage, source, from.getValue(), local, List.copyOf(fields), constants));
        visit(from.getValue(), stagesOf(spec), false);
    }

    /** Separates the constant conditions of a filter from the fields that it equates with variables. */
    private static void split(BsonDocument filter, BsonDocument constants, Set<String> fields) {
        filter.forEach((name, condition) -> {
            if (name.equals("$expr")) {
                collectEquated(condition, fields);
            } else if (name.equals("$and")) {
                condition.asArray().forEach(part -> split(part.asDocument(), constants, fields));
            } else if (!name.startsWith("$")) {
                constants.put(name, condition);
            }
        });
    }

    private static void collectEquated(BsonValue expression, Set<String> fields) {
        if (!(expression instanceof BsonDocument operator)) {
            return;
        }
        if (operator.get("$and") instanceof BsonArray parts) {
            parts.forEach(part -> collectEquated(part, fields));
        } else if (operator.get("$eq") instanceof BsonArray sides) {
            List<String> paths = sides.stream()
                    .filter(BsonValue::isString)
                    .map(side -> side.asString().getValue())
                    .filter(side -> side.startsWith("$") && !side.startsWith("$$"))
                    .toList();
            if (paths.size() == 1) {
                fields.add(paths.getFirst().substring(1));
            }
        }
    }
}
