package io.ostraka.command.dispatch;

import io.ostraka.core.error.ErrorCode;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Options that MongoDB accepts and no parser here reads. Most are added by its router, and so appear in logs and in
 * replayed commands. Others are sent by programs to older commands, in which MongoDB ignores unknown fields.
 * A test requires each to be in {@code docs/reference/ignored-options.md}.
 */
@NullMarked
public final class InternalOptions {
    private static final String WRITES = "insert update delete findAndModify bulkWrite";
    private static final String UPDATES = "findAndModify update.updates bulkWrite.ops";

    /** The options without effect, and the commands or nested documents that accept them. */
    private static final Map<String, String> IGNORED = Map.ofEntries(
            Map.entry("bypassDocumentValidation bypassEmptyTsReplacement", "delete"),
            Map.entry("$_originalQuery $_originalCollation", WRITES),
            Map.entry("$_allowShardKeyUpdatesWithoutFullShardKeyInQuery", UPDATES),
            Map.entry("runtimeConstants", "find aggregate update delete findAndModify"),
            Map.entry("sampleId", "find count distinct aggregate bulkWrite.ops"),
            Map.entry("mirrored", "find count distinct"),
            Map.entry("readOnce allowSpeculativeMajorityRead", "find"),
            Map.entry("fromMongos $_isClusterQueryWithoutShardKeyCmd", "aggregate"),
            Map.entry("includeQueryStatsMetrics", "getMore"),
            Map.entry("batchSize singleBatch", "findAndModify"),
            Map.entry("recordIdsReplicated", "create collMod"),
            Map.entry("returnOnStart", "createIndexes"),
            Map.entry("numericOnly verbose waitForLock validationLevel", "collStats"),
            Map.entry("bypassDocumentValidation", "applyOps"),
            Map.entry("omitInFTDC", "getClusterParameter"),
            Map.entry("forShell", "replSetGetStatus replSetGetConfig"),
            Map.entry("max capped autoIndexId", "convertToCapped cloneCollectionAsCapped"),
            Map.entry("temp", "convertToCapped"),
            Map.entry("logDiagnostics", "validate"),
            Map.entry("estimate", "splitVector"),
            Map.entry("_waitForDelete _secondaryThrottle", "moveRange"),
            Map.entry("background", "shardCollection"),
            Map.entry("enableAutoSplitter", "configureCollectionBalancing"),
            Map.entry("allowLocal", "addShard"),
            Map.entry("commitTimestamp", "commitTransaction"),
            Map.entry("reason", "setUserWriteBlockMode"),
            Map.entry("fromConfigServer", "setFeatureCompatibilityVersion"),
            Map.entry("oplogBatchApplierTaskCount", "moveCollection unshardCollection"),
            Map.entry("wElectionId wOpTime", "writeConcern"),
            Map.entry("allowToRunOnConfigDB allowToRunOnSystemNS", "$changeStream"));

    /** The options that would change the result. They are accepted only if false or empty. */
    private static final Map<String, String> UNSUPPORTED = Map.of(
            "isTimeseriesNamespace",
            WRITES + " createIndexes dropIndexes listIndexes collMod",
            "$_requestResumeToken $_resumeAfter $_startAt",
            "find aggregate",
            "encryptionInformation",
            "find count aggregate",
            "needsMerge exchange $_externalDataSources $_passthroughToShard $_requestReshardingResumeToken",
            "aggregate",
            "repair fixMultikey enforceFastCount",
            "validate",
            "phase",
            "setFeatureCompatibilityVersion",
            "showSystemEvents showMigrationEvents showRawUpdateDescription matchCollectionUUIDForUpdateLookup",
            "$changeStream");

    private static final Set<List<String>> IGNORED_PAIRS = pairs(IGNORED);
    private static final Set<List<String>> UNSUPPORTED_PAIRS = pairs(UNSUPPORTED);

    private InternalOptions() {}

    /**
     * Returns whether MongoDB knows an option that a parser has not read. Throws NotImplemented if ignoring it would
     * change the result.
     *
     * @param path the command or stage, followed by the names of nested documents
     */
    public static boolean accept(String path, String name, BsonValue value) {
        List<String> pair = List.of(path, name);
        if (!UNSUPPORTED_PAIRS.contains(pair)) {
            return IGNORED_PAIRS.contains(pair);
        }
        boolean off = value.isNull()
                || value.equals(BsonBoolean.FALSE)
                || (value.isDocument() && value.asDocument().isEmpty())
                || (value.isArray() && value.asArray().isEmpty());
        if (!off) {
            throw ErrorCode.NOT_IMPLEMENTED.because(
                    "The option '%s' of %s is not supported, and ignoring it would change the result. Remove it.",
                    name, path);
        }
        return true;
    }

    /** Returns the names of all options. */
    public static Set<String> names() {
        return Stream.concat(IGNORED_PAIRS.stream(), UNSUPPORTED_PAIRS.stream())
                .map(List::getLast)
                .collect(Collectors.toSet());
    }

    private static Set<List<String>> pairs(Map<String, String> table) {
        return table.entrySet().stream()
                .flatMap(row -> words(row.getKey())
                        .flatMap(name -> words(row.getValue()).map(path -> List.of(path, name))))
                .collect(Collectors.toUnmodifiableSet());
    }

    private static Stream<String> words(String text) {
        return Arrays.stream(text.split(" ", -1));
    }
}
