package io.ostraka.command.request.catalog;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** {@code snapshotCatalog}. Without a collection, it asks for the names in the database. */
@NullMarked
public record SnapshotCatalogRequest(String database, Optional<Namespace> collection) {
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
        return new SnapshotCatalogRequest(fields.database(), collection);
    }

    /** Whether a collection holds users' data. */
    public static boolean isListed(Namespace namespace) {
        return !namespace.isSystem() || namespace.collection().equals("system.js");
    }
}
