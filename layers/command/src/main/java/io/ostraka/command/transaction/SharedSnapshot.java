package io.ostraka.command.transaction;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Asks a shard to read at the time that a router has chosen for all shards of one read; see decision 128. It is sent as a document in
 * {@code $snapshot}.
 *
 * @param verify whether the time may be earlier than a write that the shard had acknowledged before the read began
 * @param repeatable whether later requests read at this time too, as those of a join do
 * @param allowSecondary whether a secondary may answer once it has reached the time
 * @param mayFallBack whether the client prefers each shard's latest state to a long wait
 * @param ageNanos for a request of a join, how long before it was sent its read began
 */
@NullMarked
public record SharedSnapshot(
        BsonTimestamp time,
        boolean verify,
        boolean repeatable,
        boolean allowSecondary,
        boolean mayFallBack,
        OptionalLong ageNanos) {
    private static final String FIELD = "$snapshot";
    private static final String OBSTACLE = "obstacle";

    /** Why a read cannot have a snapshot at present, not even at a later time. */
    public enum Obstacle {
        PREPARED_TRANSACTION("preparedTransaction"),
        NO_PRIMARY("noPrimary"),
        EXPIRED_HISTORY("expiredHistory");

        private final String label;

        Obstacle(String label) {
            this.label = label;
        }

        public String label() {
            return label;
        }

        /** Returns the error with which a shard reports this obstacle to the router. */
        public CommandException toError() {
            return ErrorCode.SNAPSHOT_UNAVAILABLE
                    .because("The shards cannot read one snapshot: %s", label)
                    .with(new BsonDocument(OBSTACLE, new BsonString(label)));
        }

        public static Optional<Obstacle> of(CommandException error) {
            return Stream.of(values())
                    .filter(each ->
                            new BsonString(each.label).equals(error.extra().get(OBSTACLE)))
                    .findFirst();
        }
    }

    public static Optional<SharedSnapshot> of(Operation operation) {
        RawCursor field = operation.client().ofCluster() ? operation.request().find(FIELD) : null;
        if (field == null || !field.isDocument()) {
            return Optional.empty();
        }
        BsonDocument options = field.document().toBson();
        return Optional.of(new SharedSnapshot(
                options.getTimestamp("time"),
                options.containsKey("verify"),
                options.containsKey("repeatable"),
                options.containsKey("allowSecondary"),
                options.containsKey("mayFallBack"),
                options.get("ageNanos") instanceof BsonInt64 age
                        ? OptionalLong.of(age.getValue())
                        : OptionalLong.empty()));
    }

    public RawBuilder addTo(RawBuilder command) {
        command.openDocument(FIELD).put("time", time);
        if (verify) {
            command.put("verify", true);
        }
        if (repeatable) {
            command.put("repeatable", true);
        }
        if (allowSecondary) {
            command.put("allowSecondary", true);
        }
        if (mayFallBack) {
            command.put("mayFallBack", true);
        }
        ageNanos.ifPresent(age -> command.put("ageNanos", age));
        return command.close();
    }
}
