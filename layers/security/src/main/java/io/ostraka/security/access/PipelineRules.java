package io.ostraka.security.access;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.security.privilege.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonString;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Authorizes every stage of a pipeline and its nested pipelines. A stage without a rule is rejected. */
@NullMarked
record PipelineRules(Caller caller, String database, boolean bypassValidation) {
    /** Stages that read only their input. The parser allows no other stage inside a fusion. */
    private static final Set<String> TRANSFORMS = Set.of(
            "$addFields",
            "$bucket",
            "$bucketAuto",
            "$changeStreamSplitLargeEvent",
            "$count",
            "$densify",
            "$fill",
            "$geoNear",
            "$group",
            "$limit",
            "$match",
            "$project",
            "$rankFusion",
            "$redact",
            "$replaceRoot",
            "$replaceWith",
            "$sample",
            "$scoreFusion",
            "$search",
            "$searchMeta",
            "$set",
            "$setWindowFields",
            "$skip",
            "$sort",
            "$sortByCount",
            "$unset",
            "$unwind",
            "$vectorSearch");

    private static final Map<String, String> COLLECTION_SOURCES = Map.of(
            "$collStats",
            "collStats",
            "$indexStats",
            "indexStats",
            "$planCacheStats",
            "planCacheRead",
            "$listSearchIndexes",
            "listSearchIndexes");
    private static final Map<String, String> CLUSTER_SOURCES = Map.of(
            "$currentOp",
            "inprog",
            "$listLocalSessions",
            "listSessions",
            "$listSessions",
            "listSessions",
            "$listSampledQueries",
            "listSampledQueries",
            "$querySettings",
            "querySettings",
            "$shardedDataDistribution",
            "shardedDataDistribution");

    /** Checks a command's pipeline, whose first stage may replace the collection as its source. */
    void checkCommand(Resource source, List<RawDocument> pipeline) {
        if (!source.collection().isEmpty() && readsDocuments(pipeline)) {
            caller.require(source, "find");
        }
        checkStages(source, pipeline);
    }

    static boolean readsDocuments(List<RawDocument> pipeline) {
        String first =
                pipeline.isEmpty() ? "" : String.valueOf(pipeline.getFirst().firstName());
        return !COLLECTION_SOURCES.containsKey(first) && !first.equals("$listSessions");
    }

    void checkStages(Resource source, List<RawDocument> pipeline) {
        for (RawDocument stage : pipeline) {
            for (RawCursor field = stage.cursor(); field.next(); ) {
                if (!TRANSFORMS.contains(field.name())) {
                    checkStage(source, field);
                }
            }
        }
    }

    private void checkStage(Resource source, RawCursor stage) {
        RawDocument options = stage.isDocument() ? Unambiguous.document(stage.document()) : RawDocument.EMPTY;
        switch (stage.name()) {
            case "$documents" -> {}
            case "$lookup", "$graphLookup" -> checkForeign(options.find("from"), options);
            case "$unionWith" -> checkForeign(stage.isDocument() ? options.find("coll") : stage, options);
            case "$facet" -> {
                for (RawCursor facet = options.cursor(); facet.next(); ) {
                    checkStages(source, stages(facet));
                }
            }
            case "$out" -> checkWrite(collection(stage), "insert", "remove");
            case "$merge" -> checkMerge(collection(stage.isDocument() ? options.find("into") : stage), options);
            case "$changeStream" -> {
                caller.require(source, "find", "changeStream");
                if (Unambiguous.mayBeSet(options, "allChangesForCluster")) {
                    caller.require(Resource.ALL_DATABASES, "find", "changeStream");
                }
            }
            case "$listClusterCatalog" -> {
                if (database.equals("admin")) {
                    caller.require(Resource.CLUSTER, "listClusterCatalog");
                } else {
                    caller.require(Resource.ofDatabase(database), "listCollections");
                }
            }
            default -> checkSource(source, stage.name());
        }
    }

    private void checkSource(Resource source, String stage) {
        String action = COLLECTION_SOURCES.getOrDefault(stage, CLUSTER_SOURCES.get(stage));
        if (action == null) {
            throw ErrorCode.UNRECOGNIZED_STAGE.because("Unrecognized pipeline stage name: '%s'", stage);
        }
        caller.require(COLLECTION_SOURCES.containsKey(stage) ? source : Resource.CLUSTER, action);
        if (Set.of("$currentOp", "$listSampledQueries", "$planCacheStats", "$querySettings")
                .contains(stage)) {
            CommandValues.hideFrom(caller, source);
        }
    }

    private void checkForeign(@Nullable RawCursor name, RawDocument options) {
        Resource source = name == null ? Resource.ofDatabase(database) : collection(name);
        if (name != null) {
            caller.require(source, "find");
            caller.require(Resource.ofCollection(database, source.collection()), "find");
        }
        checkStages(source, stages(options.find("pipeline")));
    }

    private void checkMerge(Resource target, RawDocument options) {
        boolean inserts = !(options.get("whenNotMatched") instanceof BsonString mode
                && Set.of("fail", "discard").contains(mode.getValue()));
        if (inserts) {
            checkWrite(target, "insert");
        }
        if (!inserts || !new BsonString("fail").equals(options.get("whenMatched"))) {
            checkWrite(target, "update");
        }
    }

    private void checkWrite(Resource target, String... actions) {
        caller.require(target, actions);
        if (bypassValidation) {
            caller.require(target, "bypassDocumentValidation");
        }
    }

    /** Parses a collection name or {@code {db, coll}}. */
    private Resource collection(@Nullable RawCursor name) {
        if (name != null && name.type() == BsonType.STRING) {
            return Resource.ofNamespace(database + "." + name.string());
        }
        if (name != null
                && name.isDocument()
                && Unambiguous.document(name.document()).get("coll") instanceof BsonString collection) {
            return Resource.ofNamespace((name.document().get("db") instanceof BsonString other
                                    && !other.getValue().isEmpty()
                            ? other.getValue()
                            : database)
                    + "." + collection.getValue());
        }
        throw ErrorCode.FAILED_TO_PARSE.because(
                "A pipeline stage must name its collection with a string or with {db, coll}");
    }

    private static List<RawDocument> stages(@Nullable RawCursor pipeline) {
        List<RawDocument> stages = new ArrayList<>();
        if (pipeline == null) {
            return stages;
        }
        if (!pipeline.isArray()) {
            throw ErrorCode.TYPE_MISMATCH.because("A nested pipeline must be an array of stages");
        }
        for (RawCursor stage = pipeline.document().cursor(); stage.next(); ) {
            if (stage.isDocument()) {
                stages.add(stage.document());
            }
        }
        return stages;
    }
}
