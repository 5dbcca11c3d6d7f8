package io.ostraka.command.request;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonBinarySubType;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The {@code collectionUUID} option: the command fails unless its namespace names the collection with this UUID. */
@NullMarked
public final class CollectionUuid {
    public static final String FIELD = "collectionUUID";

    private CollectionUuid() {}

    /** Accepts the option and checks its type. It is enforced where the collection is locked, see {@link #of}. */
    public static Optional<UUID> parse(Fields fields) {
        return fields.value(FIELD).map(value -> {
            if (value instanceof BsonBinary binary
                    && binary.getType() == BsonBinarySubType.UUID_STANDARD.getValue()
                    && binary.getData().length == 16) {
                return binary.asUuid();
            }
            throw ErrorCode.TYPE_MISMATCH.because("BSON field '%s' must be a UUID (binData of subtype 4)", FIELD);
        });
    }

    /** Returns the UUID that the operation's request expects. */
    public static Optional<UUID> of(Operation operation) {
        return operation.request().get(FIELD) instanceof BsonBinary uuid
                ? Optional.of(uuid.asUuid())
                : Optional.empty();
    }

    /** Returns the UUID that a {@code find} or {@code aggregate} expects. */
    public static Optional<UUID> ofRead(Operation operation) {
        return operation.command().equals("find") || operation.command().equals("aggregate")
                ? of(operation)
                : Optional.empty();
    }

    /** Adds the operation's option, if it has one, to an internal command. */
    public static BsonDocument forward(Operation operation, BsonDocument command) {
        of(operation).ifPresent(uuid -> command.put(FIELD, new BsonBinary(uuid)));
        return command;
    }

    /** Fails if the operation expects a UUID. Call it when the database does not exist. */
    public static void checkMissingDatabase(Operation operation, Namespace namespace) {
        of(operation).ifPresent(uuid -> {
            throw mismatch(namespace, uuid, Optional.empty());
        });
    }

    /** Creates the error. {@code actual} is the collection that has the UUID, if one is known. */
    public static CommandException mismatch(Namespace expected, UUID uuid, Optional<Namespace> actual) {
        BsonValue actualName = actual.filter(found -> found.database().equals(expected.database()))
                .<BsonValue>map(found -> new BsonString(found.collection()))
                .orElse(BsonNull.VALUE);
        return ErrorCode.COLLECTION_UUID_MISMATCH
                .because("Collection UUID does not match that specified")
                .with(new BsonDocument("db", new BsonString(expected.database()))
                        .append(FIELD, new BsonBinary(uuid))
                        .append("expectedCollection", new BsonString(expected.collection()))
                        .append("actualCollection", actualName));
    }
}
