package io.ostraka.acceptance.tenants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.MarkedFiles;
import io.ostraka.core.file.Directories;
import io.ostraka.sharding.config.balancer.Balancer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
@Timeout(300)
class ErasureAfterFaultsTest {
    @Test
    void noFileKeepsTheCopiesOfAnAbortedMigrationOrAResync(@TempDir Path directory) throws Exception {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1, Balancer.Limits.DEFAULT, 5_000);
                MongoClient client = cluster.client()) {
            cluster.shard("a", 3);
            cluster.shard("b", 1);
            int primary = IntStream.range(0, 3)
                    .filter(i -> cluster.processes("a").get(i).member().isLeader())
                    .findFirst()
                    .orElseThrow();
            Admin admin = new Admin(client);
            MarkedTenant tenant = new MarkedTenant(client);
            admin.run("{balancerStop: 1}");
            admin.run("{enableSharding: 'saas', primaryShard: 'a'}");
            tenant.write();
            admin.run("{shardCollection: 'saas.users', key: {_id: 1}}");
            try (MongoClient donor = ClusterByHand.direct(cluster.members("a").get(primary))) {
                new Admin(donor).run("""
                    {configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {errorCode: 2, failInternalCommands: true,
                     failCommands: ['_shardsvrMoveRows']}}""");
            }
            assertThatThrownBy(() -> admin.run("{moveChunk: 'saas.users', find: {_id: 1}, to: 'b'}"))
                    .isInstanceOf(MongoCommandException.class);
            assertThat(MarkedFiles.with(directory.resolve("b0"), MarkedTenant.MARKER))
                    .isNotEmpty();

            int secondary = (primary + 1) % 3;
            cluster.processes("a").get(secondary).close();
            Directories.delete(directory.resolve("a" + secondary));
            cluster.restart("a", secondary);
            Awaiting.await(() -> !MarkedFiles.with(directory.resolve("a" + secondary), MarkedTenant.MARKER)
                    .isEmpty());
            Instant deleted = tenant.delete();
            admin.run("{setClusterParameter: {deletedDataRetention: {seconds: 8}}}");
            tenant.awaitErased(deleted);

            assertThat(MarkedFiles.with(directory, MarkedTenant.MARKER)).isEmpty();
            tenant.checkOthersRemain();
        }
    }
}
