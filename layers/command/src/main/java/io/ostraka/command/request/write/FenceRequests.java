package io.ostraka.command.request.write;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/** The messages that keep shard keys and chunks in place during an {@code updateMany} or {@code deleteMany}; see decision 129. */
@NullMarked
public final class FenceRequests {
    /** How long a fence lasts after its router's last message. */
    public static final long LEASE_MILLIS = 15_000;

    /** How long a shard's promise lasts that no shard key of a collection changes. Until then, a write needs no fence there. */
    public static final long PROMISE_MILLIS = 1_000;

    /** The field of both replies with the term of the shard's primary. */
    public static final String TERM = "term";

    private static final String FIELD = "$fence";
    private static final String OPTIONS = "$queryOptions";
    private static final String ARRIVES = "arrives";

    private FenceRequests() {}

    /**
     * Sets a fence on a shard. The reply has {@code held: false} if the router must release its other fences and try again, and
     * {@code promised: true} if no shard key will change for {@link #PROMISE_MILLIS}.
     *
     * @param filter the write's filter, which with its collation and variables selects the running key changes to wait for
     * @param waitedNanos the time since the write's first attempt to set its fences
     */
    public record Acquire(
            Namespace namespace,
            long id,
            RawDocument filter,
            Optional<RawDocument> collation,
            RawDocument let,
            long waitedNanos) {
        public static final String NAME = "_shardsvrAcquireFence";
        public static final String HELD = "held";
        public static final String PROMISED = "promised";

        public static Acquire parse(Fields fields) {
            return new Acquire(
                    new Namespace(fields.database(), fields.ownString()),
                    fields.requiredValue("id").asInt64().getValue(),
                    fields.document("filter").orElse(RawDocument.EMPTY),
                    fields.document("collation"),
                    fields.document("let").orElse(RawDocument.EMPTY),
                    fields.requiredValue("waitedNanos").asInt64().getValue());
        }

        public RawBuilder toBuilder() {
            RawBuilder command = new RawBuilder()
                    .put(NAME, namespace.collection())
                    .put("id", id)
                    .put("filter", filter)
                    .put("let", let)
                    .put("waitedNanos", waitedNanos);
            collation.ifPresent(rules -> command.put("collation", rules));
            return command;
        }
    }

    /** Extends or ends a fence, or extends the promise under which a write runs without one. The reply has {@code intact: false} if a shard key may have changed since the fence was set. */
    public record Renew(Namespace namespace, long id, boolean releases) {
        public static final String NAME = "_shardsvrRenewFence";
        public static final String INTACT = "intact";

        /** The time since the last key change or arrival, if the primary has admitted one. */
        public static final String SINCE_CHANGE_NANOS = "sinceChangeNanos";

        public static Renew parse(Fields fields) {
            return new Renew(
                    Namespace.parse(fields.ownString()),
                    fields.requiredValue("id").asInt64().getValue(),
                    fields.bool("releases", false));
        }

        public RawDocument toRaw() {
            return new RawBuilder()
                    .put(NAME, namespace.toString())
                    .put("id", id)
                    .put("releases", releases)
                    .build();
        }
    }

    /** Marks the insert of a document whose shard key has changed on another shard. Every release accepts this field. */
    public static RawBuilder markArrival(RawBuilder insert) {
        return insert.openDocument(OPTIONS).put(ARRIVES, true).close();
    }

    public static boolean isArrival(Operation insert) {
        RawCursor options = insert.client().ofCluster() ? insert.request().find(OPTIONS) : null;
        return options != null && options.isDocument() && options.document().find(ARRIVES) != null;
    }

    /** Names the fence under which a write runs. */
    public static RawDocument addFence(RawDocument write, long id) {
        return new RawBuilder(write.size() + 32).elements(write).put(FIELD, id).build();
    }

    public static OptionalLong fenceOf(Operation operation) {
        RawCursor field = operation.client().ofCluster() ? operation.request().find(FIELD) : null;
        return field == null ? OptionalLong.empty() : OptionalLong.of(field.int64());
    }
}
