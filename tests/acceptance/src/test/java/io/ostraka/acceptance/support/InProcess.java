package io.ostraka.acceptance.support;

import io.ostraka.command.dispatch.SlowSettings;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.StartParameters;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.common.RecentLog;
import io.ostraka.wire.transport.Network;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import org.bson.BsonDocument;

/** Members in this JVM, each with its own port and folder, as {@code mongod --replSet} would start them. */
public final class InProcess {
    private InProcess() {}

    /**
     * Starts one that waits to be initiated or added if its folder is empty. The caller closes it.
     *
     * @param port 0 for any
     * @param resources shared by those of this JVM
     * @param orphanDelayMillis how long documents stay that a move left behind
     */
    public static MemberProcess start(
            MemberProcess.Kind kind,
            Path folder,
            String set,
            int port,
            StorageResources resources,
            long orphanDelayMillis) {
        return start(kind, folder, set, port, resources, orphanDelayMillis, Balancer.Limits.DEFAULT);
    }

    /** The same with pauses of the balancer, for a config server. */
    public static MemberProcess start(
            MemberProcess.Kind kind,
            Path folder,
            String set,
            int port,
            StorageResources resources,
            long orphanDelayMillis,
            Balancer.Limits balancer) {
        return MemberProcess.start(
                settings(port, Optional.empty(), StartParameters.of(List.of("enableTestCommands=1"))),
                new MemberProcess.Settings(
                        kind,
                        folder,
                        set,
                        true,
                        resources,
                        OplogTruncator.Limits.DEFAULT,
                        orphanDelayMillis,
                        balancer));
    }

    /** Returns the key with which a process can join the embedded cluster in a directory. */
    public static ClusterKey keyOf(Path clusterDirectory) throws IOException {
        Properties stored = new Properties();
        try (Reader text = Files.newBufferedReader(clusterDirectory.resolve("cluster.properties"))) {
            stored.load(text);
        }
        return ClusterKey.of(stored.getProperty("key"));
    }

    /**
     * What a process of a test is started with.
     *
     * @param port 0 for any
     * @param network where it speaks to others without sockets
     */
    public static ProcessSettings settings(int port, Optional<Network> network) {
        return settings(port, network, StartParameters.DEFAULT);
    }

    public static ProcessSettings settings(int port, Optional<Network> network, StartParameters parameters) {
        return settings(port, network, parameters, Clock.SYSTEM);
    }

    public static ProcessSettings settings(
            int port, Optional<Network> network, StartParameters parameters, Clock clock) {
        return settings(port, network, parameters, clock, ProcessSettings.OPEN_KEY);
    }

    public static ProcessSettings settings(
            int port, Optional<Network> network, StartParameters parameters, Clock clock, ClusterKey key) {
        return new ProcessSettings(
                List.of("127.0.0.1"),
                port,
                key,
                network,
                ProcessSettings.Limits.ofConnections(1000),
                SlowSettings.DEFAULT,
                RecentLog.NONE,
                ProcessHooks.NONE,
                List.of(),
                new BsonDocument(),
                parameters,
                clock,
                Ids.system());
    }
}
