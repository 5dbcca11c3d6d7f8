package io.ostraka.security.access;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.catalog.CappedRequest;
import io.ostraka.command.request.catalog.RenameRequest;
import io.ostraka.command.request.catalog.SearchIndexRequest;
import io.ostraka.command.request.read.FileMd5Request;
import io.ostraka.command.request.read.MapReduceRequest;
import io.ostraka.command.request.write.BulkWriteRequest;
import io.ostraka.command.request.write.FindAndModifyRequest;
import io.ostraka.command.request.write.Within;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.security.privilege.Privileges;
import io.ostraka.security.privilege.Resource;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Authorizes the data and catalog commands whose privileges depend on their arguments. */
@NullMarked
final class DataRules {
    private DataRules() {}

    static Resource collection(Fields fields) {
        return Resource.ofCollection(fields.database(), fields.collection());
    }

    private static boolean bypassesValidation(Fields fields) {
        return Unambiguous.mayBeSet(fields.body(), "bypassDocumentValidation");
    }

    private static void write(Caller caller, Fields fields, Resource target, String action) {
        caller.require(target, action);
        if (bypassesValidation(fields)) {
            caller.require(target, "bypassDocumentValidation");
        }
    }

    static void createSearchIndexes(Caller caller, Fields fields) {
        caller.require(collection(fields), "createSearchIndexes");
        requireSynonyms(caller, SearchIndexRequest.parseCreate(fields));
    }

    static void updateSearchIndex(Caller caller, Fields fields) {
        caller.require(collection(fields), "updateSearchIndex");
        requireSynonyms(caller, SearchIndexRequest.parseUpdate(fields));
    }

    /** Searches read a synonym collection on behalf of the index's author, as queries read the source of a view. */
    private static void requireSynonyms(Caller caller, SearchIndexRequest request) {
        for (String source : request.synonymCollections()) {
            caller.require(Resource.ofCollection(request.namespace().database(), source), "find");
        }
    }

    static void insert(Caller caller, Fields fields) {
        write(caller, fields, collection(fields), "insert");
    }

    static void update(Caller caller, Fields fields) {
        Resource target = collection(fields);
        write(caller, fields, target, "update");
        boolean inserts = caller.can("insert", target);
        for (RawDocument statement : fields.requiredDocuments("updates")) {
            rejectInternalFields(caller, statement);
            if (!inserts && Unambiguous.mayBeSet(statement, "upsert")) {
                caller.require(target, "insert");
            }
        }
    }

    static void delete(Caller caller, Fields fields) {
        caller.require(collection(fields), "remove");
        for (RawDocument statement : fields.requiredDocuments("deletes")) {
            rejectInternalFields(caller, statement);
        }
    }

    /** Only a router may say which shard key ranges a statement reaches. */
    private static void rejectInternalFields(Caller caller, RawDocument statement) {
        for (RawCursor field = statement.cursor(); field.next(); ) {
            if (field.nameEquals(Within.FIELD) || field.nameEquals(Within.FORMER)) {
                throw caller.denied("it has a field that is reserved for internal cluster use");
            }
        }
    }

    static void findAndModify(Caller caller, Fields fields) {
        FindAndModifyRequest request = FindAndModifyRequest.parse(fields);
        Resource target = collection(fields);
        caller.require(target, "find");
        write(caller, fields, target, request.remove() ? "remove" : "update");
        if (request.upsert()) {
            caller.require(target, "insert");
        }
    }

    static void bulkWrite(Caller caller, Fields fields) {
        BulkWriteRequest request = BulkWriteRequest.parse(fields);
        for (BulkWriteRequest.Op operation : request.ops()) {
            Resource target = Resource.ofNamespace(operation.namespace().toString());
            caller.require(
                    target,
                    switch (operation.kind()) {
                        case INSERT -> "insert";
                        case UPDATE -> "update";
                        case DELETE -> "remove";
                    });
            if (request.bypass().validation()) {
                caller.require(target, "bypassDocumentValidation");
            }
            if (operation.kind() == BulkWriteRequest.Kind.UPDATE
                    && Unambiguous.mayBeSet(operation.statement(), "upsert")) {
                caller.require(target, "insert");
            }
        }
    }

    /** Checks a pipeline, without its first stage if that is limited to the caller's own operations or sessions. */
    static void aggregate(Caller caller, Fields fields, boolean ownOnly) {
        List<RawDocument> pipeline = fields.requiredDocuments("pipeline");
        PipelineRules rules = new PipelineRules(caller, fields.database(), bypassesValidation(fields));
        Resource source = fields.own().isString() ? collection(fields) : Resource.ofDatabase(fields.database());
        if (ownOnly) {
            rules.checkStages(source, pipeline.subList(1, pipeline.size()));
        } else {
            rules.checkCommand(source, pipeline);
        }
    }

    /** Reveals what a change stream does. */
    static void listWrites(Caller caller, Fields fields) {
        caller.require(
                fields.own().isString() ? collection(fields) : Resource.ofDatabase(fields.database()),
                "find",
                "changeStream");
    }

    /** Needs the privileges of the pipeline that it runs. */
    static void mapReduce(Caller caller, Fields fields) {
        aggregate(caller, MapReduceRequest.parse(fields).aggregateFields(), false);
    }

    static void create(Caller caller, Fields fields) {
        Resource target = collection(fields);
        if (fields.has("viewOn") || !caller.can("insert", target)) {
            caller.require(target, "createCollection");
        }
        if (Unambiguous.mayBeSet(fields.body(), "capped")) {
            caller.require(target, "convertToCapped");
        }
        checkView(caller, fields);
    }

    static void collMod(Caller caller, Fields fields) {
        caller.require(collection(fields), "collMod");
        if (fields.has("viewOn") != fields.documents("pipeline").isPresent()) {
            throw ErrorCode.INVALID_OPTIONS.because(
                    "With access control enabled, collMod of a view needs both 'viewOn' and 'pipeline'");
        }
        checkView(caller, fields);
    }

    /** Reading a view needs no privilege on its sources, so a user who can read it must have them to define it. */
    private static void checkView(Caller caller, Fields fields) {
        if (fields.has("viewOn") && caller.can("find", collection(fields))) {
            Resource source = Resource.ofNamespace(fields.database() + "." + fields.requiredString("viewOn"));
            caller.require(source, "find");
            new PipelineRules(caller, fields.database(), false)
                    .checkStages(source, fields.documents("pipeline").orElse(List.of()));
        }
    }

    static void rename(Caller caller, Fields fields) {
        RenameRequest request = RenameRequest.parse(fields);
        Resource source = Resource.ofNamespace(request.from());
        Resource target = Resource.ofNamespace(request.to());
        if (request.dropTarget()) {
            caller.require(target, "dropCollection");
        }
        boolean withinDatabase = source.database().equals(target.database())
                && !source.isSystemCollection()
                && !target.isSystemCollection()
                && caller.can("renameCollectionSameDB", Resource.ofDatabase(source.database()));
        if (!withinDatabase || (caller.can("find", target) && !caller.can("find", source))) {
            caller.require(source, "find", "dropCollection");
            caller.require(target, "insert", "createIndex");
        }
    }

    static void cloneAsCapped(Caller caller, Fields fields) {
        caller.require(collection(fields), "find");
        caller.require(
                Resource.ofNamespace(fields.database() + "."
                        + CappedRequest.parseClone(fields).to()),
                "insert",
                "createIndex",
                "convertToCapped");
    }

    static void fileMd5(Caller caller, Fields fields) {
        caller.require(
                Resource.ofCollection(
                        fields.database(), FileMd5Request.parse(fields).collection()),
                "find");
    }

    /** Entries bypass validation and may replace documents. A command entry can do anything, so it needs every privilege. */
    static void applyOps(Caller caller, Fields fields) {
        caller.require(Resource.CLUSTER, "applyOps");
        for (RawDocument raw : fields.requiredDocuments("applyOps")) {
            Fields entry = fields.nested("applyOps", Unambiguous.document(raw));
            switch (entry.requiredString("op")) {
                case "n" -> {}
                case "i", "u" ->
                    caller.require(
                            Resource.ofNamespace(entry.requiredString("ns")),
                            "insert",
                            "update",
                            "bypassDocumentValidation");
                case "d" -> caller.require(Resource.ofNamespace(entry.requiredString("ns")), "remove");
                default -> caller.require(Resource.ANY, Privileges.ANY_ACTION);
            }
        }
    }
}
