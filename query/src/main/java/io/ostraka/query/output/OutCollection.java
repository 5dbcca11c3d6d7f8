package io.ostraka.query.output;

import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import java.util.UUID;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * The collection that an {@code $out} fills and then puts in its target's place. Whoever began it takes it away when he fails;
 * of one who was killed the next primary does.
 */
public final class OutCollection {
    private static final String PREFIX = "tmp.agg_out.";

    /** How long a clean-up may take that nobody waits for. */
    public static final long CLEAN_UP_MILLIS = 30_000;

    private OutCollection() {}

    /** Beside a target. */
    public static Namespace beside(Namespace target, UUID unique) {
        return new Namespace(target.database(), PREFIX + unique);
    }

    /** Whether a collection is one: never made by the way, by a write that finds none. */
    public static boolean isOne(Namespace namespace) {
        return namespace.collection().startsWith(PREFIX);
    }

    /** The {@code create} that makes it where the target is to be a time series and is not there yet. */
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
                        series.toJson());
            }
        });
    }
}
