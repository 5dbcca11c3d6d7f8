package io.ostraka.core.operation;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.List;
import java.util.Optional;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/**
 * The group of operations with which one shares its turns on the cores. Routers forward the user, the application name and the tenant, so
 * a shard sees those of the client.
 *
 * @param application the user and the application name
 * @param shape a hash of the {@link RequestShape}, or of the name of a command that has none
 */
@NullMarked
public record Workload(String application, Optional<Tenant> tenant, String namespace, int shape) {
    public static Workload of(Operation operation) {
        RawDocument request = operation
                .examined()
                .cursor()
                .map(OperationStats.Cursor::originatingCommand)
                .orElse(operation.request());
        RawCursor command = request.cursor();
        String collection = command.next() && command.type() == BsonType.STRING ? command.string() : "";
        Client client = operation.client();
        return new Workload(
                // A user's name cannot contain the separator.
                client.userName() + '\0' + client.appName().orElse(""),
                operation.examined().tenant(),
                operation.database() + "." + collection,
                operation
                        .examined()
                        .shape()
                        .map(RequestShape::hash)
                        .orElse(operation.command())
                        .hashCode());
    }

    /** Whether one of its operations has just missed its deadline or lost its client, after waiting for a core. */
    public boolean isAbandoningRequests() {
        return TimeSlice.isAbandoning(this);
    }

    public Workload withoutTenant() {
        return new Workload(application, Optional.empty(), namespace, shape);
    }

    List<Object> path() {
        return List.of(application, tenant, namespace, shape);
    }
}
