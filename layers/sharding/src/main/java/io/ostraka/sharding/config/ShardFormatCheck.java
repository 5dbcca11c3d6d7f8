package io.ostraka.sharding.config;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Timeouts;
import io.ostraka.replicaset.FormatVersion;
import io.ostraka.replicaset.MemberRequests;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.remote.ShardClients;
import io.ostraka.wire.client.ClusterClient;
import java.util.Optional;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the config servers from enabling a data format that a shard cannot read. A router's upgrade of the shards does not prove
 * support, because an older shard succeeds by enabling its own newest format.
 */
@NullMarked
final class ShardFormatCheck {

    private ShardFormatCheck() {}

    static void run(ClusterCatalog catalog, ClusterClient client, Operation operation) {
        ShardClients shards = new ShardClients(client, id -> catalog.shard(id).connectionString());
        for (ShardRow shard : catalog.shards()) {
            if (shard.id().equals(ShardId.CONFIG)) {
                continue;
            }
            BsonDocument status = shards.call(
                    shard.id(),
                    new MemberRequests.MemberStatusRequest(Optional.empty()).toBson(),
                    operation.deadline().atMost(Timeouts.PRIMARY.millis()));
            if (FormatVersion.supportedBy(status) < DataFormat.LATEST) {
                throw ErrorCode.INCOMPATIBLE_SERVER_VERSION.because(
                        "Cannot enable data format %d: shard '%s' runs an older release. Upgrade it, then retry.",
                        DataFormat.LATEST, shard.id());
            }
        }
    }
}
