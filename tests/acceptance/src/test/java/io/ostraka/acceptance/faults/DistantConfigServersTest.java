package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.reference.Server;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.command.request.cluster.RoutingRequests.GetRoutingRequest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The config servers take longer to reply than a client's deadline allows. */
@Tag("long")
class DistantConfigServersTest {
    @Test
    void secondaryReadsLearnThatACollectionWasSharded(@TempDir Path directory) throws IOException {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1);
                Server stale = new Server("mongodb://" + cluster.router(), "d");
                Server other = new Server("mongodb://" + cluster.startRouter(), "admin");
                Server config = new Server("mongodb://" + cluster.configServer(), "admin")) {
            cluster.shard("shard0", 2);
            stale.run("{insert: 'c', documents: [{_id: 1}]}");
            assertThat(other.run("{shardCollection: 'd.c', key: {_id: 1}, writeConcern: {w: 2}}"))
                    .doesNotContainKey("errmsg");
            assertThat(config.run("{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['"
                            + GetRoutingRequest.NAME
                            + "'], failInternalCommands: true, blockConnection: true, blockTimeMS: 300}}"))
                    .doesNotContainKey("errmsg");
            Awaiting.await(() -> stale.run("{find: 'c', maxTimeMS: 200, $readPreference: {mode: 'secondary'}}")
                    .containsKey("cursor"));
        }
    }
}
