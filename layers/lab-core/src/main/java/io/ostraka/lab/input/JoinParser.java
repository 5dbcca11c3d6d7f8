package io.ostraka.lab.input;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Join;
import io.ostraka.lab.model.Query;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.FilterParser;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Finds the queries that a pipeline sends to other collections. */
@NullMarked
final class JoinParser {
    record ForeignRead(String collection, Query query, int bytes) {}

    /** The stages after which shards can still run a join. */
    private static final Set<String> STREAMING_STAGES =
            Set.of("$match", "$project", "$set", "$addFields", "$unset", "$unwind", "$lookup");

    private final List<ForeignRead> reads = new ArrayList<>();

    private JoinParser() {}

    static List<ForeignRead> parse(LogReader.Statement statement) {
        JoinParser parser = new JoinParser();
        if (!statement.truncated()) {
            parser.visit(
                    statement.collection(),
                    stagesOf(statement.body()),
                    !statement.command().containsKey("autocommit"));
        }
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
        stagesOf(spec).stream()
                .map(BsonValue::asDocument)
                .takeWhile(each -> each.isDocument("$match"))
                .forEach(match -> split(match.getDocument("$match"), constants, fields));
        fields.forEach(FieldPath::of);
        BsonDocument shown = constants.clone();
        fields.forEach(field -> shown.put(field, BsonNull.VALUE));
        Optional<String> local = onShards && fields.size() == 1 && spec.get("localField") instanceof BsonString field
                ? Optional.of(field.getValue())
                : Optional.empty();
        Query query = new Query(
                (stage + " in " + Formats.name(source) + " " + QueryParser.shape(shown)).intern(),
                false,
                FilterParser.parse(constants, Variables.NONE),
                List.of(),
                Optional.empty(),
                Variables.NONE,
                List.of(),
                false,
                Query.Assignments.NONE,
                Optional.of(new Join(source, local, List.copyOf(fields))));
        reads.add(new ForeignRead(from.getValue(), query, RawDocument.of(spec).size()));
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
