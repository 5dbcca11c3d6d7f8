package io.ostraka.acceptance.security;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoCredential;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.Closing;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Replica sets and routers in this JVM that share a key, and that a test starts one by one. */
@NullMarked
final class KeyFileProcesses implements AutoCloseable {
    private final Path directory;
    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private final Map<String, List<MemberProcess>> replicaSets = new LinkedHashMap<>();
    private final Deque<Runnable> shutdown = new ArrayDeque<>();

    KeyFileProcesses(Path directory) {
        this.directory = directory;
    }

    /** Starts a replica set, and returns its address as {@code name/host,host}. */
    String initiate(MemberProcess.Kind kind, String name, int size) {
        List<MemberProcess> members = new ArrayList<>();
        replicaSets.put(name, members);
        List<Document> config = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            members.add(start(kind, name, i, ChildProcess.freePorts(1)));
            config.add(new Document("_id", i).append("host", members.get(i).address()));
        }
        try (MongoClient first = AccessCluster.connect(members.getFirst().address(), Optional.empty())) {
            Admin admin = new Admin(first);
            admin.run(new Document("replSetInitiate", new Document("_id", name).append("members", config)));
            Awaiting.await(() -> admin.run("{hello: 1}").getBoolean("isWritablePrimary"));
        }
        return name + "/" + members.stream().map(MemberProcess::address).collect(Collectors.joining(","));
    }

    /** Returns the positions of a replica set's members in the order of a rolling restart. */
    List<Integer> primaryLast(String name) {
        List<MemberProcess> members = replicaSets.get(name);
        return IntStream.range(0, members.size())
                .boxed()
                .sorted(Comparator.comparing(i -> members.get(i).member().isLeader()))
                .toList();
    }

    /** Stops a member as a signal does, starts it with {@code --shardsvr}, and waits until it is a secondary. */
    void restartAsShard(String name, int position) {
        MemberProcess stopped = replicaSets.get(name).get(position);
        stopped.leave();
        stopped.close();
        replicaSets.get(name).set(position, start(MemberProcess.Kind.SHARD, name, position, stopped.port()));
        try (MongoClient client = AccessCluster.connect(stopped.address(), Optional.empty())) {
            Awaiting.await(() -> {
                Document hello = new Admin(client).run("{hello: 1}");
                return hello.getBoolean("secondary", false) || hello.getBoolean("isWritablePrimary");
            });
        }
    }

    String startRouter(String configServers) {
        RouterProcess router = RouterProcess.start(settings(0), configServers);
        shutdown.push(router::close);
        return router.address();
    }

    /** Returns a client of a router or a whole replica set. Its application has the user's name. */
    MongoClient client(String address, String user) {
        MongoClient client = MongoClients.create(MongoClientSettings.builder()
                .applyConnectionString(new ConnectionString("mongodb://" + address.substring(address.indexOf('/') + 1)))
                .applicationName(user)
                .credential(MongoCredential.createCredential(user, "admin", AccessCluster.PASSWORD.toCharArray()))
                .build());
        shutdown.push(client::close);
        return client;
    }

    private MemberProcess start(MemberProcess.Kind kind, String name, int position, int port) {
        return MemberProcess.start(
                settings(port),
                new MemberProcess.Settings(
                        kind,
                        directory.resolve(name + position),
                        name,
                        true,
                        resources,
                        OplogTruncator.Limits.DEFAULT,
                        0,
                        Balancer.Limits.DEFAULT));
    }

    private static ProcessSettings settings(int port) {
        return InProcess.settings(port, Optional.empty()).withSecurity(SecuritySettings.withKey("sharedSecret"));
    }

    @Override
    public void close() {
        shutdown.forEach(Runnable::run);
        Closing.inParallel(replicaSets.values().stream().flatMap(List::stream).toList(), MemberProcess::close);
        resources.close();
    }
}
