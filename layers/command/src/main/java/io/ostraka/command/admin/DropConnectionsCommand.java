package io.ostraka.command.admin;

import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.AdminSpecs;
import io.ostraka.wire.client.ClusterClient;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/**
 * Implements {@code dropConnections}. Outstanding requests fail with HostUnreachable, and connections reopen on
 * demand.
 *
 * <pre>{ dropConnections: 1, hostAndPort: [ "host:port", … ] }  →  { }</pre>
 */
public final class DropConnectionsCommand {
    private DropConnectionsCommand() {}

    public static Command<?> of(ClusterClient client) {
        return AdminSpecs.DROP_CONNECTIONS.handle((fields, _) -> {
            client.drop(addresses(fields));
            return new BsonDocument();
        });
    }

    private static List<String> addresses(Fields fields) {
        if (!(fields.requiredValue("hostAndPort") instanceof BsonArray array)
                || !array.stream().allMatch(BsonValue::isString)) {
            throw TYPE_MISMATCH.because(
                    "BSON field 'dropConnections.hostAndPort' must be an array of \"host:port\" strings");
        }
        return array.stream().map(each -> each.asString().getValue()).toList();
    }
}
