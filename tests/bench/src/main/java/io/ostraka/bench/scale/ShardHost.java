package io.ostraka.bench.scale;

import io.ostraka.command.dispatch.SlowSettings;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.server.log.ServerLog;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.StartParameters;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.common.RecentLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Runs many shards in one JVM, so that they share its warm-up. Prints their addresses, and ends with its input. */
@NullMarked
public final class ShardHost {
    private ShardHost() {}

    public static void main(String[] arguments) throws IOException {
        int shards = Integer.parseInt(arguments[1]);
        var _ = ServerLog.quiet(System.err);
        StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
        for (int i = 0; i < shards; i++) {
            MemberProcess shard = MemberProcess.start(
                    new ProcessSettings(
                            List.of("127.0.0.1"),
                            0,
                            ProcessSettings.OPEN_KEY,
                            Optional.empty(),
                            ProcessSettings.Limits.ofConnections(10_000).sharedBy(Math.ceilDiv(shards, 4)),
                            SlowSettings.over(60_000),
                            RecentLog.NONE,
                            ProcessHooks.NONE,
                            List.of(),
                            new BsonDocument(),
                            StartParameters.DEFAULT,
                            Clock.SYSTEM,
                            Ids.system()),
                    new MemberProcess.Settings(
                            MemberProcess.Kind.SHARD,
                            Path.of(arguments[0], "shard" + i),
                            "shard" + i,
                            false,
                            resources,
                            OplogTruncator.Limits.DEFAULT,
                            0,
                            Balancer.Limits.DEFAULT));
            System.out.println(shard.address());
        }
        var _ = System.in.readAllBytes();
        System.exit(0);
    }
}
