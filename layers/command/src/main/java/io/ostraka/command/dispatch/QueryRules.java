package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Tenant;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonTimestamp;

/** Applies cluster-wide settings to client requests. Must be thread-safe and fast. */
public interface QueryRules {
    /** The request field that carries query settings to the shards. */
    String FIELD = "querySettings";

    /** The databases to which neither query settings nor write blocks apply. */
    Set<String> INTERNAL_DATABASES = Set.of("admin", "config", "local");

    QueryRules NONE = new QueryRules() {
        @Override
        public Optional<RawDocument> apply(
                String database, RawDocument request, Client client, Optional<Tenant> tenant) {
            return Optional.empty();
        }

        @Override
        public void checkWrite(String database) {}
    };

    /** Returns the request with its settings added, or empty if it has none. May throw QueryRejectedBySettings. */
    Optional<RawDocument> apply(String database, RawDocument request, Client client, Optional<Tenant> tenant);

    default TenantFields tenants() {
        return TenantFields.NONE;
    }

    /** Throws UserWritesBlocked if user writes are blocked. */
    void checkWrite(String database);

    /**
     * Waits until {@link #checkWrite} cannot miss a write block that has been confirmed. A router that is not blocked marks
     * the operation as admitted.
     */
    default void awaitWriteBlockState(Operation operation) {}

    /** Throws UserWritesBlocked if writes were blocked after a router admitted one. */
    default void checkAdmitted(BsonTimestamp admittedAt) {}
}
