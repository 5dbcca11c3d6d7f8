package io.ostraka.acceptance.support;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.client.ClusterClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.Document;

/**
 * A cluster as an operator puts it together: config servers, sets and routers in this JVM, each with its own port and folder, which
 * can be stopped and started again. A set named {@code config} holds the config servers.
 */
public final class ClusterByHand implements AutoCloseable {
    private static final String CONFIG = "config";

    private final Path folder;
    private final Balancer.Limits balancer;
    private final long orphanDelayMillis;
    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private final Map<String, List<MemberProcess>> sets = new LinkedHashMap<>();
    private final List<RouterProcess> routers = new ArrayList<>();

    /** Starts so many config servers, and a router. */
    public ClusterByHand(Path folder, int configServers) {
        this(folder, configServers, Balancer.Limits.DEFAULT);
    }

    /** The same with other pauses of the balancer. */
    public ClusterByHand(Path folder, int configServers, Balancer.Limits balancer) {
        this(folder, configServers, balancer, 0);
    }

    /** The same where documents stay for so long that a move has left behind. */
    public ClusterByHand(Path folder, int configServers, Balancer.Limits balancer, long orphanDelayMillis) {
        this.folder = folder;
        this.balancer = balancer;
        this.orphanDelayMillis = orphanDelayMillis;
        var _ = set(MemberProcess.Kind.CONFIG, CONFIG, configServers);
        var _ = startRouter();
    }

    /** Starts a router that prefers a locality, as that of a host does, and returns its address. */
    public String startRouterIn(String locality) {
        String address = startRouter();
        routers.getLast().router().useLocality(locality);
        return address;
    }

    /** Starts another router and returns its address. */
    public String startRouter() {
        routers.add(RouterProcess.start(
                InProcess.settings(0, Optional.empty()), CONFIG + "/" + String.join(",", members(CONFIG))));
        return routers.getLast().address();
    }

    /** So many members that wait for a set to be initiated. @return their addresses */
    public List<String> waiting(MemberProcess.Kind kind, String name, int members) {
        sets.put(name, new ArrayList<>());
        for (int i = 0; i < members; i++) {
            sets.get(name).add(start(kind, name, i, ChildProcess.freePorts(1)));
        }
        return members(name);
    }

    /** Another set of so many members, initiated. @return their addresses */
    public List<String> set(MemberProcess.Kind kind, String name, int members) {
        List<String> hosts = waiting(kind, name, members);
        List<Document> config = new ArrayList<>();
        for (String host : hosts) {
            config.add(new Document("_id", config.size()).append("host", host));
        }
        try (MongoClient first = direct(hosts.getFirst())) {
            Admin admin = new Admin(first);
            admin.run(new Document("replSetInitiate", new Document("_id", name).append("members", config)));
            Awaiting.await(() -> admin.run("{hello: 1}").getBoolean("isWritablePrimary"));
        }
        return hosts;
    }

    private MemberProcess start(MemberProcess.Kind kind, String set, int number, int port) {
        return InProcess.start(kind, folder.resolve(set + number), set, port, resources, orphanDelayMillis, balancer);
    }

    /** Another set that is a shard by its own name. */
    public void shard(String name, int members) {
        List<String> hosts = set(MemberProcess.Kind.SHARD, name, members);
        try (MongoClient client = client()) {
            Document unused = new Admin(client).run(new Document("addShard", name + "/" + String.join(",", hosts)));
        }
    }

    /** Stops all members of a set for good. */
    public void stop(String set) {
        sets.get(set).forEach(MemberProcess::close);
    }

    public void stopSecondary(String set) {
        sets.get(set).stream()
                .filter(process -> !process.member().isLeader())
                .findFirst()
                .orElseThrow()
                .close();
    }

    public List<MemberProcess> processes(String set) {
        return sets.get(set);
    }

    /** Starts a stopped member of a shard again. */
    public void restart(String shard, int member) {
        List<MemberProcess> members = sets.get(shard);
        members.set(
                member,
                start(
                        MemberProcess.Kind.SHARD,
                        shard,
                        member,
                        members.get(member).port()));
    }

    /** Stops all config servers. */
    public void stopConfigServers() {
        sets.get(CONFIG).forEach(MemberProcess::close);
    }

    /** Stops so many of them. */
    public void stopConfigServers(int number) {
        sets.get(CONFIG).subList(0, number).forEach(MemberProcess::close);
    }

    /** Starts them again, on their ports. */
    public void startConfigServers() {
        List<MemberProcess> members = sets.get(CONFIG);
        members.replaceAll(
                stopped -> start(MemberProcess.Kind.CONFIG, CONFIG, members.indexOf(stopped), stopped.port()));
    }

    /** A client of the router. The caller closes it. */
    public MongoClient client() {
        return MongoClients.create("mongodb://" + router());
    }

    /** {@code host:port}. */
    public String router() {
        return routers.getFirst().address();
    }

    /** A client of one member alone. The caller closes it. */
    public static MongoClient direct(String host) {
        return MongoClients.create("mongodb://" + host + "/?directConnection=true&appName=directShardOperations");
    }

    /** The addresses of a set's members. */
    public List<String> members(String set) {
        return sets.get(set).stream().map(MemberProcess::address).toList();
    }

    /** The address of a config server. */
    public String configServer() {
        return sets.get(CONFIG).getFirst().address();
    }

    /** Speaks as a process of the cluster does. Closed with it. */
    public ClusterClient internal() {
        return sets.get(CONFIG).getFirst().client();
    }

    @Override
    public void close() {
        routers.forEach(RouterProcess::close);
        Closing.inParallel(sets.values().stream().flatMap(List::stream).toList(), MemberProcess::close);
        resources.close();
    }

    /** Starts another config server that waits to be added to the replica set, and returns its address. */
    public String startSpareConfigServer() {
        List<MemberProcess> members = sets.get(CONFIG);
        members.add(start(MemberProcess.Kind.CONFIG, CONFIG, members.size(), ChildProcess.freePorts(1)));
        return members.getLast().address();
    }
}
