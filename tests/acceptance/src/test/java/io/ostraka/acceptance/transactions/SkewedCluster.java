package io.ostraka.acceptance.transactions;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.OffsetClock;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.server.process.StartParameters;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.bson.Document;

/** Three shards and two routers in this JVM, with fail points, and a wall clock for each that a test can set wrong. */
final class SkewedCluster implements AutoCloseable {
    private static final List<String> MEMBERS = List.of("config", "shard0", "shard1", "shard2");

    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private final Map<String, Duration> skews = new ConcurrentHashMap<>();
    private final Map<String, MongoClient> clients = new HashMap<>();
    private final List<MemberProcess> members = new ArrayList<>();
    private final List<RouterProcess> routers = new ArrayList<>();

    SkewedCluster(Path directory) {
        for (String name : MEMBERS) {
            members.add(MemberProcess.start(
                    settings(name),
                    new MemberProcess.Settings(
                            members.isEmpty() ? MemberProcess.Kind.CONFIG : MemberProcess.Kind.SHARD,
                            directory.resolve(name),
                            name,
                            false,
                            resources,
                            OplogTruncator.Limits.DEFAULT,
                            0,
                            Balancer.Limits.DEFAULT)));
            clients.put(name, ClusterByHand.direct(members.getLast().address()));
        }
        for (String name : List.of("router0", "router1")) {
            routers.add(RouterProcess.start(settings(name), members.getFirst().connectionString()));
            clients.put(name, ClusterByHand.direct(routers.getLast().address()));
        }
        clients.put(
                "routers",
                MongoClients.create("mongodb://" + routers.getFirst().address() + ","
                        + routers.getLast().address() + "/?localThresholdMS=10000"));
        Admin admin = new Admin(client("router0"));
        admin.run("{balancerStop: 1}");
        members.stream().skip(1).forEach(shard -> admin.run(new Document("addShard", shard.connectionString())));
    }

    /** Returns a client of one process, or of both {@code routers}. */
    MongoClient client(String name) {
        return clients.get(name);
    }

    /** Replaces the second router by one that remembers nothing, and returns its client. */
    MongoClient replaceSecondRouter() {
        clients.get("router1").close();
        routers.getLast().close();
        routers.set(
                1, RouterProcess.start(settings("router1"), members.getFirst().connectionString()));
        clients.put("router1", ClusterByHand.direct(routers.getLast().address()));
        return client("router1");
    }

    String routerUri(int router) {
        return "mongodb://" + routers.get(router).address();
    }

    String memberUri(String name) {
        return "mongodb://" + members.get(MEMBERS.indexOf(name)).address();
    }

    void skew(String name, Duration ahead) {
        skews.put(name, ahead);
    }

    private ProcessSettings settings(String name) {
        Clock clock =
                new OffsetClock(() -> skews.getOrDefault(name, Duration.ZERO).toMillis());
        return InProcess.settings(0, Optional.empty(), StartParameters.of(List.of("enableTestCommands=1")), clock);
    }

    @Override
    public void close() {
        clients.values().forEach(MongoClient::close);
        routers.forEach(RouterProcess::close);
        members.reversed().forEach(MemberProcess::close);
        resources.close();
    }
}
