package io.ostraka.command.dispatch;

import static io.ostraka.core.error.ErrorCode.API_STRICT_ERROR;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import java.util.Map;
import java.util.Set;

/** Enforces version 1 of the Stable API for clients with {@code apiStrict: true}. */
public final class StableApi {
    private static final Set<String> COMMANDS = Set.of(
            "abortTransaction",
            "aggregate",
            "authenticate",
            "bulkWrite",
            "collMod",
            "commitTransaction",
            "count",
            "create",
            "createIndexes",
            "delete",
            "drop",
            "dropDatabase",
            "dropIndexes",
            "endSessions",
            "explain",
            "find",
            "findAndModify",
            "getMore",
            "hello",
            "insert",
            "killCursors",
            "listCollections",
            "listDatabases",
            "listIndexes",
            "ping",
            "refreshSessions",
            "update");

    private static final Map<String, Set<String>> FIELDS_OUTSIDE = Map.of(
            "aggregate",
            Set.of("explain"),
            "create",
            Set.of("autoIndexId", "capped", "indexOptionDefaults", "max", "size", "storageEngine"),
            "find",
            Set.of(
                    "awaitData",
                    "max",
                    "min",
                    "noCursorTimeout",
                    "oplogReplay",
                    "returnKey",
                    "showRecordId",
                    "tailable"));

    private static final Set<String> OF_INDEXES_OUTSIDE = Set.of("bucketSize", "storageEngine");

    private static final Set<String> STAGES_OUTSIDE = Set.of(
            "$currentOp",
            "$indexStats",
            "$listLocalSessions",
            "$listSessions",
            "$planCacheStats",
            "$search",
            "$searchMeta",
            "$vectorSearch",
            "$listSearchIndexes");

    private StableApi() {}

    public static boolean hasCommand(String command) {
        return COMMANDS.contains(command);
    }

    public static boolean hasStage(String stage) {
        return !STAGES_OUTSIDE.contains(stage);
    }

    /** Throws APIStrictError for a request outside the Stable API. */
    static void check(String command, RawDocument body) {
        if (!hasCommand(command)) {
            throw API_STRICT_ERROR.because(
                    "The command %s is not in API Version 1. Disable apiStrict to run it.", command);
        }
        Set<String> outside = FIELDS_OUTSIDE.getOrDefault(command, Set.of());
        RawCursor field = body.cursor();
        while (field.next()) {
            if (outside.contains(field.name())) {
                throw left("the field '" + field.name() + "' of " + command);
            }
            if (field.isArray() && command.equals("aggregate") && field.nameEquals("pipeline")) {
                checkEach(field.document(), StableApi::checkStage);
            } else if (field.isArray() && command.equals("createIndexes") && field.nameEquals("indexes")) {
                checkEach(field.document(), StableApi::checkIndex);
            }
        }
    }

    private static void checkEach(RawDocument array, java.util.function.Consumer<RawDocument> check) {
        RawCursor element = array.cursor();
        while (element.next()) {
            if (element.isDocument()) {
                check.accept(element.document());
            }
        }
    }

    private static void checkStage(RawDocument stage) {
        RawCursor field = stage.cursor();
        if (!field.next()) {
            return;
        }
        if (!hasStage(field.name())) {
            throw left("the stage " + field.name());
        }
        if (field.nameEquals("$collStats") && field.isDocument()) {
            RawCursor told = field.document().cursor();
            while (told.next()) {
                if (!told.nameEquals("count")) {
                    throw left("'" + told.name() + "' of $collStats");
                }
            }
        }
    }

    private static void checkIndex(RawDocument index) {
        RawCursor field = index.cursor();
        while (field.next()) {
            if (OF_INDEXES_OUTSIDE.contains(field.name())) {
                throw left("the option '" + field.name() + "' of indexes");
            }
            if (field.nameEquals("key") && field.isDocument()) {
                checkKey(field.document());
            }
        }
    }

    private static void checkKey(RawDocument key) {
        RawCursor part = key.cursor();
        while (part.next()) {
            if (part.type() == org.bson.BsonType.STRING && part.string().equals("text")) {
                throw left("a text index");
            }
        }
    }

    private static CommandException left(String what) {
        return API_STRICT_ERROR.because(
                "Version 1 of the Stable API does not include %s. Disable apiStrict to use it.", what);
    }
}
