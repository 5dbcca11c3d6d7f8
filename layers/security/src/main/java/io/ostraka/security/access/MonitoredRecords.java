package io.ostraka.security.access;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.security.privilege.Resource;
import io.ostraka.security.user.Account;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Shows the oplog and session records without their documents to a user who can read them only through {@code clusterMonitor} or
 * {@code clusterManager}, and the profiler's entries without their commands to one who cannot read their database. A request gets a
 * projection, and cannot filter or sort by another field.
 */
@NullMarked
final class MonitoredRecords {
    private static final List<String> RECORD_FIELDS = List.of(
            "_id",
            "fromMigrate",
            "lastWriteDate",
            "lastWriteOpTime",
            "lsid",
            "ns",
            "op",
            "prevOpTime",
            "state",
            "stmtId",
            "t",
            "ts",
            "txnNum",
            "txnNumber",
            "ui",
            "v",
            "wall");

    private static final String PROFILE = "system.profile";

    private static final List<String> PROFILE_FIELDS = List.of(
            "allUsers",
            "appName",
            "client",
            "cursorExhausted",
            "cursorid",
            "docsExamined",
            "errCode",
            "errName",
            "hasSortStage",
            "keysExamined",
            "millis",
            "nMatched",
            "nModified",
            "ndeleted",
            "ninserted",
            "nreturned",
            "ns",
            "ok",
            "omittedStatements",
            "op",
            "planSummary",
            "protocol",
            "queryShapeHash",
            "responseLength",
            "ts",
            "upsert",
            "user",
            "waitedMicros");

    private static final Set<Resource> HOLD_DOCUMENTS = Set.of(
            Resource.ofDatabase("config"),
            Resource.ofCollection("config", "preparedParts"),
            Resource.ofCollection("config", "preparedTransactions"),
            Resource.ofCollection("config", "sampledQueries"),
            Resource.ofCollection("config", "sampledQueriesDiff"),
            Resource.ofCollection("config", "transactionParts"),
            Resource.ofCollection("config", "transactions"),
            Resource.ofDatabase("local"),
            Resource.ofCollection("local", "oplog.rs"));

    private final List<String> visibleFields;

    private MonitoredRecords(Resource records) {
        visibleFields = records.collection().equals(PROFILE) ? PROFILE_FIELDS : RECORD_FIELDS;
    }

    static boolean hidesDocuments(Account account, Resource resource) {
        if (resource.collection().equals(PROFILE)) {
            return account.privileges().allows("find", resource)
                    && !account.documentAccess().allows("find", Resource.ofDatabase(resource.database()));
        }
        return HOLD_DOCUMENTS.contains(resource)
                && account.privileges().allows("find", resource)
                && !account.documentAccess().allows("find", resource);
    }

    static CommandException denied(Caller caller, Resource records) {
        return caller.denied("the user's roles do not reveal the values in " + records.describe()
                + ". Grant the role 'read' on " + records.database());
    }

    /** Authorizes a read of such records, and returns the request to run. Returns empty for any other request. */
    static Optional<RawDocument> restrict(Caller caller, Fields fields) {
        if (!Set.of("aggregate", "count", "find").contains(caller.command())
                || !(fields.own() instanceof BsonString name)
                || name.getValue().isEmpty()) {
            return Optional.empty();
        }
        Resource records = Resource.ofCollection(fields.database(), name.getValue());
        if (!hidesDocuments(caller.account(), records)) {
            return Optional.empty();
        }
        Unambiguous.command(fields);
        MonitoredRecords view = new MonitoredRecords(records);
        BsonDocument request = fields.body().toBson();
        if (caller.command().equals("aggregate")) {
            List<RawDocument> pipeline = fields.requiredDocuments("pipeline");
            if (!PipelineRules.readsDocuments(pipeline)) {
                return Optional.empty();
            }
            new PipelineRules(
                            caller, fields.database(), Unambiguous.mayBeSet(fields.body(), "bypassDocumentValidation"))
                    .checkStages(records, pipeline);
            request.getArray("pipeline").addFirst(new BsonDocument("$project", including(view.visibleFields)));
        } else if (!Stream.of("filter", "query", "sort").map(request::get).allMatch(view::namesVisibleFields)) {
            throw denied(caller, records);
        } else if (caller.command().equals("find")) {
            BsonDocument asked =
                    request.isDocument("projection") ? request.getDocument("projection") : new BsonDocument();
            if (!asked.values().stream().allMatch(value -> value.isNumber() || value.isBoolean())) {
                throw denied(caller, records);
            }
            request.put("projection", view.projection(asked));
        }
        caller.permit().omitDocumentsOf(records);
        caller.require(records, "find");
        return Optional.of(RawDocument.of(request));
    }

    private boolean namesVisibleFields(@Nullable BsonValue clause) {
        return !(clause instanceof BsonDocument document)
                || document.entrySet().stream().allMatch(field -> switch (field.getKey()) {
                    case "$natural", "$comment" -> true;
                    case "$and", "$or", "$nor" ->
                        field.getValue().asArray().stream().allMatch(this::namesVisibleFields);
                    default -> isVisible(field.getKey());
                });
    }

    private boolean isVisible(String path) {
        return visibleFields.contains(path.split("\\.", 2)[0]);
    }

    /** Returns an inclusion of the visible fields that a projection selects. */
    private BsonDocument projection(BsonDocument asked) {
        List<String> included = asked.keySet().stream()
                .filter(path -> asked.isBoolean(path)
                        ? asked.getBoolean(path).getValue()
                        : asked.getNumber(path).doubleValue() != 0)
                .toList();
        List<String> shown = included.isEmpty()
                ? visibleFields.stream()
                        .filter(field -> !asked.containsKey(field))
                        .toList()
                : included.stream().filter(this::isVisible).toList();
        // An empty projection would select every field.
        BsonDocument projection = including(shown.isEmpty() ? List.of("ts") : shown);
        return asked.containsKey("_id") ? projection.append("_id", asked.get("_id")) : projection;
    }

    private static BsonDocument including(List<String> fields) {
        BsonDocument projection = new BsonDocument();
        fields.forEach(field -> projection.put(field, new BsonInt32(1)));
        return projection;
    }
}
