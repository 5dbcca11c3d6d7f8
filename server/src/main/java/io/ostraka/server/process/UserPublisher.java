package io.ostraka.server.process;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Records;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.member.FormatRaise;
import io.ostraka.node.member.Member;
import io.ostraka.security.user.UserCopies;
import io.ostraka.security.user.UserStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.hosts.ManagedSet;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends the config servers' user changes to every shard; see decision 121. Thread-safe. */
@NullMarked
final class UserPublisher {
    private static final Logger LOG = LoggerFactory.getLogger("ACCESS");
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);
    private static final String PLACED = "placed";
    private static final long TIMEOUT_MILLIS = 5_000;

    /** Catches the changes that no command reports, such as direct writes to {@code admin.system.users}. */
    private static final Duration REPEAT_INTERVAL = Duration.ofMinutes(1);

    private final Member member;
    private final ClusterClient client;
    private final UserStore store;
    private final boolean enabled;
    private final Optional<String> hostCluster;
    private final AtomicLong changedAt = new AtomicLong();

    /** The time that each shard has stored, by its document in {@code config.shards}. */
    private final Map<BsonDocument, Long> acknowledged = new ConcurrentHashMap<>();

    /** Does nothing unless {@code enabled}, which is for config servers with access control. */
    UserPublisher(Member member, ClusterClient client, boolean enabled, Optional<String> hostCluster) {
        this.hostCluster = hostCluster;
        this.member = member;
        this.client = client;
        this.enabled = enabled;
        store = new MemberUserStore(member.snapshots(), member.atomicWrite(), member.set());
    }

    void start() {
        if (enabled) {
            member.primaryServices().addWhen(member.set()::mayServeCluster, term -> {
                // The previous primary may not have sent its last change.
                noteChange();
                term.task("user-copies").every(RETRY_INTERVAL, this::publish);
                term.task("user-copies-repeat").every(REPEAT_INTERVAL, _ -> acknowledged.clear());
                return () -> {};
            });
        }
    }

    /** Sends a change that has just been applied. Returns false if a shard missed it, and will get it later. */
    boolean changed() {
        noteChange();
        return publish(Operation.ofProcess(
                "user-copies", "admin", Deadline.never(member.settings().clock())));
    }

    private void noteChange() {
        changedAt.accumulateAndGet(member.snapshots().time(), (a, b) -> Long.compareUnsigned(a, b) < 0 ? b : a);
    }

    private boolean publish(Operation operation) {
        if (!enabled || !member.set().mayServeCluster() || FormatRaise.pausesUserCopies(member.snapshots())) {
            return true;
        }
        long time = changedAt.get();
        List<CompletableFuture<Boolean>> sent =
                store.read(reader -> reader.all(new Namespace("config", ClusterCatalog.SHARDS))).stream()
                        .filter(shard -> !ShardRow.of(shard).id().equals(ShardId.CONFIG))
                        .map(shard -> shard.append(PLACED, BsonBoolean.valueOf(isPlaced(shard))))
                        .filter(shard -> acknowledged.getOrDefault(shard, 0L) != time)
                        .map(shard -> Async.supply("user copies", () -> send(shard, time)))
                        .toList();
        return !sent.stream().map(operation::await).toList().contains(false);
    }

    /** Whether the cluster has created or adopted a shard's replica set on its hosts. */
    private boolean isPlaced(BsonDocument shard) {
        BsonString name = new BsonString(ShardRow.of(shard).set());
        return hostCluster.isPresent()
                && store.read(reader -> reader.get(new Namespace("config", ManagedSet.COLLECTION), name))
                        .map(stored -> Records.decode(ManagedSet.class, stored))
                        .filter(set -> set.isLive() && set.cluster().equals(hostCluster.get()))
                        .isPresent();
    }

    private boolean send(BsonDocument shard, long time) {
        ReplicaSetClient target =
                new ReplicaSetClient(client, ShardRow.of(shard).connectionString());
        Operation operation = Operation.ofProcess(
                "user-copies", "admin", Deadline.in(member.settings().clock(), TIMEOUT_MILLIS));
        RawDocument list = new RawBuilder()
                .put("distinct", UserStore.USERS.collection())
                .put("key", "_id")
                .build();
        try {
            BsonArray users = target.run("admin", list, Map.of(), true, operation)
                    .toBson()
                    .getArray("values");
            BsonDocument request = store.read(reader ->
                    UserCopies.request(reader, users, shard.getBoolean(PLACED).getValue(), time));
            var _ = target.run("admin", RawDocument.of(request), Map.of(), true, operation);
            acknowledged.put(shard, time);
            return true;
        } catch (CommandException error) {
            LogEvent.log(
                    LOG.atInfo(),
                    20_012_101,
                    "Cannot send user changes to shard {shard} yet: {reason}",
                    target.name(),
                    error.getMessage());
            return false;
        }
    }
}
