package io.ostraka.node.command.mirror;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Reduces a client's request to a read that has no effect: its query, or the lookup of its first statement. */
@NullMarked
final class MirroredQuery {
    static final Set<String> READS = Set.of("find", "count", "distinct", "aggregate");
    static final Set<String> WRITES = Set.of("update", "delete", "findAndModify", "bulkWrite");

    private static final Set<String> QUERY_FIELDS = Set.of(
            "filter", "query", "key", "sort", "projection", "hint", "skip", "limit", "min", "max", "collation", "let");

    /** Stages that read nothing but their input. */
    private static final Set<String> STAGES = Set.of(
            "$match",
            "$sort",
            "$skip",
            "$limit",
            "$project",
            "$addFields",
            "$set",
            "$unset",
            "$group",
            "$count",
            "$unwind",
            "$replaceRoot",
            "$replaceWith",
            "$sortByCount");

    private MirroredQuery() {}

    /** Returns the read of a request with its {@code $db}, or empty if it has none. */
    static Optional<RawDocument> of(String command, Fields fields) {
        RawDocument body = fields.body();
        return switch (command) {
            case "update", "delete" ->
                first(fields, command + "s").map(statement -> lookup(fields.database(), fields.own(), statement, "q"));
            case "findAndModify" -> Optional.of(lookup(fields.database(), fields.own(), body, "query"));
            case "bulkWrite" ->
                first(fields, "ops")
                        .filter(statement -> statement.find("filter") != null)
                        .map(statement -> {
                            RawDocument info = fields.requiredDocuments("nsInfo")
                                    .get(statement
                                            .get(String.valueOf(statement.firstName()))
                                            .asNumber()
                                            .intValue());
                            Namespace namespace =
                                    Namespace.parse(info.find("ns").string());
                            return lookup(
                                    namespace.database(), new BsonString(namespace.collection()), statement, "filter");
                        });
            default ->
                sanitized(body).map(read -> read.put("$db", fields.database()).build());
        };
    }

    private static Optional<RawDocument> first(Fields fields, String batch) {
        return fields.documents(batch).flatMap(statements -> statements.stream().findFirst());
    }

    private static RawDocument lookup(String database, BsonValue collection, RawDocument statement, String filter) {
        RawBuilder find = new RawBuilder().put("find", collection).put("limit", 1);
        for (RawCursor field = statement.cursor(); field.next(); ) {
            if (field.nameEquals(filter)) {
                find.value("filter", field);
            } else if (field.nameEquals("hint") || field.nameEquals("sort") || field.nameEquals("collation")) {
                find.element(field);
            }
        }
        return find.put("$db", database).build();
    }

    /** Keeps only the fields and leading stages that select documents. Empty if the request is no read of a collection. */
    static Optional<RawBuilder> sanitized(RawDocument request) {
        RawCursor field = request.cursor();
        if (!field.next() || !READS.contains(field.name()) || field.type() != BsonType.STRING) {
            return Optional.empty();
        }
        RawBuilder read = new RawBuilder().element(field);
        while (field.next()) {
            if (QUERY_FIELDS.contains(field.name())) {
                read.element(field);
            } else if (field.nameEquals("pipeline") && field.isArray() && !appendStages(read, field.document())) {
                return Optional.empty();
            }
        }
        return Optional.of(read);
    }

    /** Returns false if the pipeline starts with another stage, such as {@code $changeStream}. */
    private static boolean appendStages(RawBuilder read, RawDocument pipeline) {
        read.openArray("pipeline");
        int count = 0;
        for (RawCursor stage = pipeline.cursor();
                stage.next()
                        && stage.isDocument()
                        && STAGES.contains(String.valueOf(stage.document().firstName()));
                count++) {
            read.put(Integer.toString(count), stage.document());
        }
        read.close();
        return count > 0;
    }
}
