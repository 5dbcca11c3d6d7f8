package io.ostraka.command.watch;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.IDL_UNKNOWN_FIELD;
import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.INVALID_RESUME_TOKEN;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.command.dispatch.InternalOptions;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/**
 * The arguments of {@code $changeStream}.
 *
 * @param database empty for the whole deployment
 * @param collection empty for a whole database
 * @param after the {@code fullDocument} mode
 * @param before the {@code fullDocumentBeforeChange} mode
 * @param start the resume point; empty for now
 * @param expanded {@code showExpandedEvents}
 * @param shard the shard's name if a router opened the stream
 * @param watcher the router's ID of this cursor, if it polls all its cursors together
 */
public record ChangeStreamRequest(
        Optional<String> database,
        Optional<String> collection,
        After after,
        Before before,
        Optional<ResumeToken> start,
        boolean expanded,
        Optional<String> shard,
        Optional<StreamPoll.Watcher> watcher) {
    /** The field in which a router passes the shard's name. */
    public static final String SHARD = "_shard";

    /** {@code fullDocument}. */
    public enum After {
        DEFAULT,
        LOOKUP,
        WHEN_AVAILABLE,
        REQUIRED
    }

    /** {@code fullDocumentBeforeChange}. */
    public enum Before {
        OFF,
        WHEN_AVAILABLE,
        REQUIRED
    }

    private static final Set<String> OWN = Set.of("admin", "config", "local");

    private static final Map<String, After> AFTER = Map.of(
            "default",
            After.DEFAULT,
            "updateLookup",
            After.LOOKUP,
            "whenAvailable",
            After.WHEN_AVAILABLE,
            "required",
            After.REQUIRED);

    private static final Map<String, Before> BEFORE =
            Map.of("off", Before.OFF, "whenAvailable", Before.WHEN_AVAILABLE, "required", Before.REQUIRED);

    /** Parses the stage. Only a cluster member may name a shard. */
    public static ChangeStreamRequest parse(
            String database, Optional<String> collection, BsonValue stage, boolean ofCluster) {
        if (!stage.isDocument()) {
            throw TYPE_MISMATCH.because("the $changeStream stage must be specified as an object");
        }
        After after = After.DEFAULT;
        Before before = Before.OFF;
        Optional<ResumeToken> start = Optional.empty();
        Optional<String> shard = Optional.empty();
        Optional<StreamPoll.Watcher> watcher = Optional.empty();
        boolean expanded = false;
        boolean all = false;
        int starts = 0;
        for (Map.Entry<String, BsonValue> option : stage.asDocument().entrySet()) {
            BsonValue value = option.getValue();
            switch (option.getKey()) {
                case "fullDocument" -> after = word(AFTER, option.getKey(), value);
                case "fullDocumentBeforeChange" -> before = word(BEFORE, option.getKey(), value);
                case "resumeAfter", "startAfter" -> {
                    starts++;
                    start = Optional.of(place(option.getKey(), value));
                }
                case "startAtOperationTime" -> {
                    starts++;
                    if (!(value instanceof BsonTimestamp time)) {
                        throw TYPE_MISMATCH.because("startAtOperationTime must be a timestamp");
                    }
                    start = Optional.of(ResumeToken.highWater(time.getValue() - 1));
                }
                case "showExpandedEvents" -> expanded = flag(option.getKey(), value);
                case "allChangesForCluster" -> all = flag(option.getKey(), value);
                default -> {
                    if (InternalOptions.accept("$changeStream", option.getKey(), value)) {
                        continue;
                    }
                    if (ofCluster && option.getKey().equals(StreamPoll.Watcher.OPTION)) {
                        watcher = Optional.of(StreamPoll.Watcher.parse(value.asDocument()));
                        continue;
                    }
                    if (!ofCluster || !option.getKey().equals(SHARD) || !value.isString()) {
                        throw IDL_UNKNOWN_FIELD.because(
                                "BSON field '$changeStream.%s' is an unknown field.", option.getKey());
                    }
                    shard = Optional.of(value.asString().getValue());
                }
            }
        }
        if (starts > 1) {
            throw INVALID_OPTIONS.because("Only one type of resume option is allowed, but multiple were found.");
        }
        if (shard.isEmpty()) {
            check(database, collection, all);
        }
        return new ChangeStreamRequest(
                all ? Optional.empty() : Optional.of(database),
                collection,
                after,
                before,
                start,
                expanded,
                shard,
                watcher);
    }

    private static void check(String database, Optional<String> collection, boolean all) {
        if (all && (!database.equals("admin") || collection.isPresent())) {
            throw INVALID_OPTIONS.because(
                    "A $changeStream with 'allChangesForCluster:true' may only be opened on the 'admin' database, and with no"
                            + " collection name");
        }
        if (!all && OWN.contains(database)) {
            throw INVALID_NAMESPACE.because("$changeStream may not be opened on the internal %s database", database);
        }
    }

    private static <T> T word(Map<String, T> words, String field, BsonValue value) {
        T found = value.isString() ? words.get(value.asString().getValue()) : null;
        if (found == null) {
            throw BAD_VALUE.because("Enumeration value for field '$changeStream.%s' is not a valid value.", field);
        }
        return found;
    }

    private static ResumeToken place(String option, BsonValue value) {
        if (!value.isDocument()) {
            throw TYPE_MISMATCH.because("%s must be a resume token of the form {_data: string}", option);
        }
        ResumeToken token = ResumeToken.of(RawDocument.of(value.asDocument()));
        if (token.kind() == ResumeToken.Kind.INVALIDATE && option.equals("resumeAfter")) {
            throw INVALID_RESUME_TOKEN.because("Attempting to resume a change stream using 'resumeAfter' is not"
                    + " allowed from an invalidate notification; use 'startAfter'.");
        }
        return token;
    }

    /** Whether the stream covers this collection. */
    public boolean concerns(Namespace namespace) {
        if (collection.isPresent()) {
            return namespace.collection().equals(collection.get())
                    && namespace.database().equals(database.orElseThrow());
        }
        boolean ofDatabase = database.isEmpty()
                ? !OWN.contains(namespace.database())
                : namespace.database().equals(database.get());
        return ofDatabase && !namespace.collection().startsWith("system.");
    }

    private static boolean flag(String name, BsonValue value) {
        if (!value.isBoolean() && !value.isNull()) {
            throw TYPE_MISMATCH.because("BSON field '$changeStream.%s' must be a boolean", name);
        }
        return value.isBoolean() && value.asBoolean().getValue();
    }
}
