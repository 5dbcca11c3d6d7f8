package io.ostraka.query.output;

import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import java.util.UUID;
import java.util.regex.Pattern;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * The temporary collection that {@code $out} fills and renames to its target. A failed pipeline drops it; after a
 * crash, the next primary does.
 */
@NullMarked
public final class OutCollection {
    private static final String PREFIX = "tmp.agg_out.";
    private static final Pattern NAME =
            Pattern.compile(Pattern.quote(PREFIX) + "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

    /** The timeout for dropping the collection after a failure. */
    public static final long CLEAN_UP_MILLIS = 30_000;

    private OutCollection() {}

    /** Returns a temporary name in the target's database. */
    public static Namespace beside(Namespace target, UUID unique) {
        return new Namespace(target.database(), PREFIX + unique);
    }

    /** Whether a collection is temporary, and so must never be created implicitly. */
    public static boolean isOne(Namespace namespace) {
        return namespace.collection().startsWith(PREFIX)
                && NAME.matcher(namespace.collection()).matches();
    }

    /** Returns the error for a temporary collection that no longer exists. */
    public static CommandException dropped(Namespace temporary) {
        return ErrorCode.NAMESPACE_NOT_FOUND.because(
                "The temporary collection %s was dropped by a failover or another command. Run the operation again.",
                temporary);
    }

    /** Returns the {@code create} command for a new time series target. */
    public static RawDocument ofSeries(Namespace fresh, BsonDocument timeseries) {
        return RawDocument.of(
                new BsonDocument("create", new BsonString(fresh.collection())).append("timeseries", timeseries));
    }

    /**
     * Checks that what is to take a collection's place is a time series as it is one.
     *
     * @param options of the collection that is there
     * @param wanted as the stage asks for it
     * @throws io.ostraka.core.error.CommandException if the options differ
     */
    public static void checkSeries(Namespace target, BsonDocument options, BsonDocument wanted) {
        if (!options.containsKey("timeseries")) {
            throw location(
                    7268700,
                    "$out cannot replace %s with a time series collection. Drop it first, or use another name.",
                    target);
        }
        BsonDocument series = options.getDocument("timeseries");
        wanted.forEach((name, value) -> {
            if (!value.equals(series.get(name))) {
                throw location(
                        7406103,
                        "%s is a time series with other options: %s; omit 'timeseries' to keep them",
                        target,
                        series);
            }
        });
    }
}
