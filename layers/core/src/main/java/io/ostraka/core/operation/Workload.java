package io.ostraka.core.operation;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.List;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/**
 * The group of operations with which one shares its turns on the cores. Routers forward the user and the application name, so
 * a shard sees those of the client.
 *
 * @param application the user and the application name
 * @param shape a hash of the command's name and field names, without its values
 */
@NullMarked
public record Workload(String application, String namespace, int shape) {
    /** The shape ignores the fields after these. */
    private static final int MAX_FIELDS = 200;

    public static Workload of(Operation operation) {
        RawDocument request = operation
                .examined()
                .cursor()
                .map(OperationStats.Cursor::originatingCommand)
                .orElse(operation.request());
        RawCursor command = request.cursor();
        boolean hasCommand = command.next();
        String collection = hasCommand && command.type() == BsonType.STRING ? command.string() : "";
        ShapeHash shape = new ShapeHash((hasCommand ? command.name() : operation.command()).hashCode());
        while (hasCommand && command.next()) {
            // Only the arguments have a structure. The other options differ between retries and between clients.
            if (!command.name().startsWith("$") && !command.nameEquals("lsid") && !command.nameEquals("comment")) {
                shape.addValue(command);
            }
        }
        User user = operation.client().user();
        return new Workload(
                user.database() + "." + user.name() + "/"
                        + operation.client().appName().orElse(""),
                operation.database() + "." + collection,
                shape.hash);
    }

    /** Whether one of its operations has just missed its deadline or lost its client, after waiting for a core. */
    public boolean isAbandoningRequests() {
        return TimeSlice.isAbandoning(this);
    }

    List<Object> path() {
        return List.of(application, namespace, shape);
    }

    private static final class ShapeHash {
        private int hash;
        private int fieldsLeft = MAX_FIELDS;

        ShapeHash(int seed) {
            hash = seed;
        }

        void addValue(RawCursor value) {
            if (!value.isDocument() && !value.isArray()) {
                return;
            }
            // An array of scalars is one value, whatever its length.
            for (RawCursor field = value.document().cursor();
                    fieldsLeft > 0 && field.next() && (value.isDocument() || field.isDocument()); ) {
                fieldsLeft--;
                hash = 31 * hash + field.name().hashCode();
                addValue(field);
            }
        }
    }
}
