package io.ostraka.acceptance.undo;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.OffsetClock;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Snapshot;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.server.process.StartParameters;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** A cluster with default settings whose wall clock starts in the past, and which a test moves forward. */
@NullMarked
final class AgingCluster implements AutoCloseable {
    static final String CONFIG = "config";

    private final Path directory;
    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private final AtomicLong behindMillis;
    private final Map<String, MemberProcess> members = new LinkedHashMap<>();
    private final Map<String, MongoClient> clients = new HashMap<>();
    private final RouterProcess router;
    private final MongoClient client;

    /** Starts without shards. The clock is {@code behind} the machine's, which the tools use. */
    AgingCluster(Path directory, Duration behind) {
        this.directory = directory;
        behindMillis = new AtomicLong(behind.toMillis());
        router = RouterProcess.start(settings(), start(MemberProcess.Kind.CONFIG, CONFIG));
        client = ClusterByHand.direct(router.address());
        var _ = routed("admin").run("{balancerStop: 1}");
    }

    void addShard(String name) {
        var _ = routed("admin").run("{addShard: '%s'}", start(MemberProcess.Kind.SHARD, name));
    }

    private String start(MemberProcess.Kind kind, String name) {
        MemberProcess process = MemberProcess.start(
                settings(),
                new MemberProcess.Settings(
                        kind,
                        directory.resolve(name),
                        name,
                        false,
                        resources,
                        OplogTruncator.Limits.DEFAULT,
                        MemberProcess.Settings.DEFAULT_ORPHAN_DELAY,
                        Balancer.Limits.DEFAULT));
        members.put(name, process);
        clients.put(name, ClusterByHand.direct(process.address()));
        return process.connectionString();
    }

    String uri() {
        return "mongodb://" + router.address();
    }

    Database routed(String database) {
        return new Database(client, database);
    }

    /** Returns a database on the only member of a replica set. */
    Database direct(String set, String database) {
        return new Database(Objects.requireNonNull(clients.get(set)), database);
    }

    Member member(String set) {
        return Objects.requireNonNull(members.get(set)).member();
    }

    /** Moves the clock forward, and then writes on every member. */
    void advance(Duration time) {
        behindMillis.addAndGet(-time.toMillis());
        members.keySet().forEach(set -> direct(set, "admin").run("{appendOplogNote: 1, data: {}}"));
    }

    boolean canRead(String set, BsonTimestamp time) {
        try (Snapshot snapshot = member(set).snapshot()) {
            return new BsonTimestamp(snapshot.historyStart()).compareTo(time) <= 0;
        }
    }

    /** Returns the time of a member's latest write. */
    BsonTimestamp applied(String set) {
        return new BsonTimestamp(member(set).snapshots().time());
    }

    void awaitExpiry(String set, BsonTimestamp time) {
        Awaiting.await(() -> !canRead(set, time));
    }

    private ProcessSettings settings() {
        Clock clock = new OffsetClock(() -> -behindMillis.get());
        return InProcess.settings(0, Optional.empty(), StartParameters.DEFAULT, clock);
    }

    @Override
    public void close() {
        client.close();
        clients.values().forEach(MongoClient::close);
        router.close();
        members.values().forEach(MemberProcess::close);
        resources.close();
    }
}
