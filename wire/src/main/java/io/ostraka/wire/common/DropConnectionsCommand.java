package io.ostraka.wire.common;

import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.command.Command;
import io.ostraka.wire.command.Fields;
import io.ostraka.wire.command.Needs;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/**
 * {@code dropConnections}: closes this process's connections to others; new ones are made when they are needed. Requests that
 * wait for an answer over them end with 6 HostUnreachable.
 *
 * <pre>{ dropConnections: 1, hostAndPort: [ "host:port", … ] }  →  { }</pre>
 */
public final class DropConnectionsCommand {
    private DropConnectionsCommand() {}

    public static Command<?> of(ClusterClient client) {
        return new Small("dropConnections", Needs.admin("dropConnections", Needs.Kind.CONTROL), (fields, _) -> {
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
