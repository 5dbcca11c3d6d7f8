package io.ostraka.command.request.read;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.COMMAND_NOT_SUPPORTED;
import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.dispatch.MapReduceOutput;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.script.Script;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonJavaScript;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * A {@code mapReduce}, rewritten to an {@code aggregate}. Inline results come as one document, <code>{results: [...]}</code>, or as
 * none.
 *
 * @param aggregate the body of that command, with the generic fields of the original
 * @param output empty for inline results
 */
@NullMarked
public record MapReduceRequest(String database, RawDocument aggregate, Optional<MapReduceOutput> output) {
    private static final Set<String> INTERNAL_DATABASES = Set.of("admin", "config", "local");

    public static MapReduceRequest parse(Fields fields) {
        RawBuilder aggregate = new RawBuilder().put("aggregate", fields.collection());
        BsonValue scope = fields.value("scope").filter(value -> !value.isNull()).orElse(new BsonDocument());
        if (!scope.isDocument()) {
            throw BAD_VALUE.because("'scope' must be an object");
        }
        Steps steps = new Steps(
                code("map", fields.requiredValue("map")),
                code("reduce", fields.requiredValue("reduce")),
                fields.value("finalize").filter(value -> !value.isNull()).map(value -> code("finalize", value)),
                scope);
        Optional<MapReduceOutput> output = MapReduceOutput.parse(fields.requiredValue("out"));
        output.ifPresent(target -> checkTarget(target, fields.database()));
        IgnoredOptions.acceptBoolean(fields, "jsMode");
        IgnoredOptions.acceptBoolean(fields, "verbose");

        BsonArray pipeline = selection(fields);
        pipeline.addAll(steps.stages());
        pipeline.add(output.map(steps::write).orElseGet(MapReduceRequest::collect));
        aggregate.put("pipeline", pipeline).put("cursor", RawDocument.EMPTY);
        fields.document("collation").ifPresent(collation -> aggregate.put("collation", collation));
        if (fields.bool("bypassDocumentValidation", false)) {
            aggregate.put("bypassDocumentValidation", true);
        }
        for (RawCursor field = fields.body().cursor(); field.next(); ) {
            if (Fields.isGeneric(field.name())) {
                aggregate.element(field);
            }
        }
        return new MapReduceRequest(fields.database(), aggregate.build(), output);
    }

    public Fields aggregateFields() {
        return new Fields("aggregate", database, aggregate, Map.of());
    }

    private static BsonValue code(String name, BsonValue value) {
        return new BsonJavaScript(Script.sourceOf(value)
                .orElseThrow(() -> BAD_VALUE.because("'%s' must be of string or code type", name)));
    }

    private static void checkTarget(MapReduceOutput target, String database) {
        if (target.collection().isEmpty()) {
            throw INVALID_NAMESPACE.because("The output collection of mapReduce must have a name");
        }
        if (target.collection().startsWith("system.")) {
            throw location(17385, "Can't output mapReduce results to special collection %s", target.collection());
        }
        if (target.database()
                .filter(INTERNAL_DATABASES::contains)
                .filter(name -> !name.equals(database))
                .isPresent()) {
            throw COMMAND_NOT_SUPPORTED.because("mapReduce cannot write to an internal database");
        }
    }

    private static BsonArray selection(Fields fields) {
        BsonArray stages = new BsonArray();
        fields.document("query").ifPresent(query -> stages.add(new BsonDocument("$match", query.toBson())));
        fields.document("sort").ifPresent(sort -> stages.add(new BsonDocument("$sort", sort.toBson())));
        fields.truncated("limit").ifPresent(limit -> {
            if (limit <= 0) {
                throw location(15958, "The limit specified to mapReduce must be positive");
            }
            stages.add(new BsonDocument("$limit", new BsonInt64(limit)));
        });
        return stages;
    }

    private static BsonDocument collect() {
        return new BsonDocument(
                "$group",
                new BsonDocument("_id", BsonNull.VALUE)
                        .append("results", new BsonDocument("$push", new BsonString("$$ROOT"))));
    }

    /** Builds the stages that run the functions. The {@code query} module parses their internal operators. */
    private record Steps(BsonValue map, BsonValue reduce, Optional<BsonValue> finish, BsonValue scope) {
        List<BsonValue> stages() {
            BsonDocument emit = new BsonDocument("$ostrakaEmit", script(map));
            BsonDocument reduced =
                    new BsonDocument("$ostrakaReduce", script(reduce).append("input", new BsonString("$emits")));
            BsonArray stages = new BsonArray(List.of(
                    new BsonDocument("$project", new BsonDocument("_id", new BsonInt32(0)).append("emits", emit)),
                    new BsonDocument("$unwind", new BsonString("$emits")),
                    new BsonDocument(
                            "$group", new BsonDocument("_id", new BsonString("$emits.k")).append("value", reduced))));
            addFinalize(stages);
            return stages;
        }

        BsonDocument write(MapReduceOutput output) {
            if (output.mode().equals("replace")) {
                return new BsonDocument("$out", output.target());
            }
            BsonArray reduceAgain = new BsonArray();
            reduceAgain.add(
                    setValue(reduce, new BsonArray(List.of(new BsonString("$value"), new BsonString("$$new.value")))));
            addFinalize(reduceAgain);
            return new BsonDocument(
                    "$merge",
                    new BsonDocument("into", output.target())
                            .append("on", new BsonString("_id"))
                            .append(
                                    "whenMatched",
                                    output.mode().equals("merge") ? new BsonString("replace") : reduceAgain));
        }

        private void addFinalize(BsonArray stages) {
            finish.ifPresent(function -> stages.add(setValue(function, new BsonString("$value"))));
        }

        private BsonDocument setValue(BsonValue function, BsonValue argument) {
            BsonDocument call = script(function)
                    .append("args", new BsonArray(List.of(new BsonString("$_id"), argument)))
                    .append("lang", new BsonString("js"));
            return new BsonDocument("$project", new BsonDocument("value", new BsonDocument("$function", call)));
        }

        private BsonDocument script(BsonValue function) {
            return new BsonDocument("body", function).append("ostrakaScope", new BsonDocument("$literal", scope));
        }
    }
}
