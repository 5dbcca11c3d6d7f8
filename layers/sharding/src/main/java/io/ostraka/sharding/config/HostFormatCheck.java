package io.ostraka.sharding.config;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.Operation;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.util.Map;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Keeps the config servers from enabling a data format beside a host of the previous release, even one without members. */
@NullMarked
final class HostFormatCheck {

    private HostFormatCheck() {}

    static void run(ClusterClient client, String configServers, Operation operation) {
        BsonDocument listed = new ReplicaSetClient(client, configServers)
                .run("admin", new RawBuilder().put("listHosts", 1).build(), Map.of(), true, operation)
                .toBson();
        for (BsonValue each : listed.getArray("hosts")) {
            BsonDocument host = each.asDocument();
            String version = host.getString("version").getValue();
            if (version.isEmpty() || version.equals(DataFormat.FLOOR_RELEASE)) {
                throw ErrorCode.INCOMPATIBLE_SERVER_VERSION.because(
                        "Cannot enable data format %d: host %s is unreachable or runs an older release. Upgrade and start it, or remove it, then retry.",
                        DataFormat.LATEST, host.getString("host").getValue());
            }
        }
    }
}
