package io.ostraka.wire.replicaset;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.MAX_STALENESS_OUT_OF_RANGE;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A client's read preference.
 *
 * @param tags tag sets in order of preference; empty for any member
 * @param maxStalenessSeconds how far a secondary may be behind; -1 for any
 * @param raw as the client sent it
 */
@NullMarked
record ReadPreference(Mode mode, List<BsonDocument> tags, long maxStalenessSeconds, boolean hedge, RawDocument raw) {
    enum Mode {
        PRIMARY,
        PRIMARYPREFERRED,
        SECONDARY,
        SECONDARYPREFERRED,
        NEAREST
    }

    /** The minimum that the driver specification allows. */
    private static final long STALENESS_MIN_SECONDS = 90;

    private static final long ANY_STALENESS = -1;

    /** Returns the operation's read preference if it allows a secondary. */
    static Optional<ReadPreference> of(Operation operation) {
        if (operation.isInTransaction()) {
            return Optional.empty();
        }
        return operation.options().readPreference().map(ReadPreference::of).filter(read -> read.mode != Mode.PRIMARY);
    }

    /** Whether only a shorter round trip could make another member preferable to this one. */
    boolean isFirstChoice(ReplicaSetTopology.MemberState member) {
        boolean eligible = maxStalenessSeconds == ANY_STALENESS
                && (tags.isEmpty()
                        || member.tags().entrySet().containsAll(tags.getFirst().entrySet()));
        return switch (mode) {
            case PRIMARY, PRIMARYPREFERRED -> member.primary();
            case SECONDARY, SECONDARYPREFERRED -> eligible && !member.primary();
            case NEAREST -> eligible;
        };
    }

    private static Mode modeNamed(String name) {
        for (Mode mode : Mode.values()) {
            if (mode.name().equalsIgnoreCase(name)) {
                return mode;
            }
        }
        throw ErrorCode.BAD_VALUE.because("Could not parse $readPreference mode '%s'.", name);
    }

    private static ReadPreference of(RawDocument raw) {
        BsonDocument document = raw.toBson();
        String word = document.get("mode") instanceof BsonString text ? text.getValue() : "primary";
        Mode mode = modeNamed(word);
        List<BsonDocument> tags = tags(document.get("tags"));
        long staleness = staleness(document.get("maxStalenessSeconds"));
        if (mode == Mode.PRIMARY && (staleness != ANY_STALENESS || tags.stream().anyMatch(set -> !set.isEmpty()))) {
            throw BAD_VALUE.because(
                    "Read preference 'primary' cannot be combined with tags or maxStalenessSeconds. Use "
                            + "another mode, or omit them.");
        }
        return new ReadPreference(mode, tags, staleness, hedge(document.get("hedge")), raw);
    }

    private static List<BsonDocument> tags(@Nullable BsonValue value) {
        if (value == null) {
            return List.of();
        }
        if (!(value instanceof BsonArray sets) || !sets.stream().allMatch(BsonValue::isDocument)) {
            throw TYPE_MISMATCH.because(
                    "The tags of a read preference must be an array of documents, such as [{dc: 'east'}, {}]");
        }
        return sets.stream().map(BsonValue::asDocument).toList();
    }

    private static long staleness(@Nullable BsonValue value) {
        if (value == null) {
            return ANY_STALENESS;
        }
        if (!value.isNumber()
                || value.asNumber().doubleValue() != value.asNumber().longValue()) {
            throw TYPE_MISMATCH.because("maxStalenessSeconds must be a whole number, not %s", value.getBsonType());
        }
        long seconds = value.asNumber().longValue();
        if (seconds != ANY_STALENESS && seconds < STALENESS_MIN_SECONDS) {
            throw MAX_STALENESS_OUT_OF_RANGE.because(
                    "maxStalenessSeconds is %d; it must be at least %d", seconds, STALENESS_MIN_SECONDS);
        }
        return seconds;
    }

    private static boolean hedge(@Nullable BsonValue value) {
        if (value == null) {
            return false;
        }
        if (value instanceof BsonDocument options
                && options.get("enabled", BsonBoolean.TRUE) instanceof BsonBoolean enabled) {
            return enabled.getValue();
        }
        throw TYPE_MISMATCH.because("The hedge option of a read preference must be a document such as {enabled: true}");
    }
}
