package io.ostraka.command.request.catalog;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonBinarySubType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * {@code snapshotCatalog}. Without a collection or a UUID, it asks for the names in the database.
 *
 * @param uuid asks whether that collection is in another database. The reply omits its name, which the user may not list.
 */
@NullMarked
public record SnapshotCatalogRequest(String database, Optional<Namespace> collection, Optional<UUID> uuid) {
    public static final String IN_OTHER_DATABASE = "inOtherDatabase";

    public static SnapshotCatalogRequest parse(Fields fields) {
        if (Set.of("admin", "config", "local").contains(fields.database())) {
            throw ErrorCode.INVALID_NAMESPACE.because(
                    "snapshotCatalog cannot run on the %s database", fields.database());
        }
        Optional<Namespace> collection =
                fields.string("collection").map(name -> new Namespace(fields.database(), name));
        if (collection.filter(namespace -> !isListed(namespace)).isPresent()) {
            throw ErrorCode.INVALID_NAMESPACE.because(
                    "snapshotCatalog cannot describe the system collection %s", collection.get());
        }
        Optional<UUID> uuid = fields.value("uuid").map(SnapshotCatalogRequest::uuidOf);
        if (collection.isPresent() && uuid.isPresent()) {
            throw ErrorCode.INVALID_OPTIONS.because("snapshotCatalog takes either 'collection' or 'uuid'");
        }
        return new SnapshotCatalogRequest(fields.database(), collection, uuid);
    }

    private static UUID uuidOf(BsonValue value) {
        if (value instanceof BsonBinary binary
                && binary.getType() == BsonBinarySubType.UUID_STANDARD.getValue()
                && binary.getData().length == 2 * Long.BYTES) {
            return binary.asUuid();
        }
        throw ErrorCode.TYPE_MISMATCH.because("snapshotCatalog.uuid must be a UUID");
    }

    /** Whether a collection holds users' data. */
    public static boolean isListed(Namespace namespace) {
        return !namespace.isSystem() || namespace.collection().equals("system.js");
    }
}
