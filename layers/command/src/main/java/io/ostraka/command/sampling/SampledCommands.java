package io.ostraka.command.sampling;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.Objects;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;

/** Builds the {@code cmd} of a sampled query, in MongoDB's form and without session or transaction fields. */
@NullMarked
final class SampledCommands {
    private SampledCommands() {}

    static RawDocument read(String name, Fields fields, QueryAnalyzer.PipelineFilter pipelineFilter) {
        RawDocument filter = name.equals("aggregate")
                ? RawDocument.of(pipelineFilter.of(
                        fields.requiredDocuments("pipeline"),
                        document(fields, "let").toBson().keySet()))
                : document(fields, name.equals("find") ? "filter" : "query");
        return copy(
                        new RawBuilder().put("filter", filter).put("collation", document(fields, "collation")),
                        fields,
                        "let")
                .build();
    }

    static RawDocument findAndModify(Fields fields) {
        return copy(
                        new RawBuilder().put("findAndModify", fields.own()),
                        fields,
                        "query",
                        "sort",
                        "update",
                        "remove",
                        "upsert",
                        "new",
                        "arrayFilters",
                        "collation",
                        "let",
                        "$db")
                .build();
    }

    static RawDocument statement(String name, RawDocument statement, Fields fields) {
        return copy(
                        new RawBuilder()
                                .put(name, fields.own())
                                .openArray(name + "s")
                                .put("0", statement)
                                .close(),
                        fields,
                        "let",
                        "$db")
                .build();
    }

    static RawDocument bulkOperation(RawDocument operation, RawDocument namespaceInfo, Fields fields) {
        BsonDocument renumbered = operation.toBson().append(operation.firstName(), new BsonInt32(0));
        return copy(
                        new RawBuilder()
                                .put("bulkWrite", 1)
                                .openArray("ops")
                                .put("0", renumbered)
                                .close()
                                .openArray("nsInfo")
                                .put("0", namespaceInfo)
                                .close(),
                        fields,
                        "let",
                        "$db")
                .build();
    }

    static RawDocument document(Fields fields, String name) {
        RawCursor field = fields.body().find(name);
        return field != null && field.isDocument() ? field.document() : RawDocument.EMPTY;
    }

    private static RawBuilder copy(RawBuilder command, Fields fields, String... names) {
        Stream.of(names).map(fields.body()::find).filter(Objects::nonNull).forEach(command::element);
        return command;
    }
}
