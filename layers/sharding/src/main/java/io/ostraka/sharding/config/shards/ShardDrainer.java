package io.ostraka.sharding.config.shards;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.ZONE_STILL_IN_USE;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.MovedTenant;
import io.ostraka.sharding.catalog.RetainedLayout;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.sharding.config.balancer.MigrationBlocker;
import io.ostraka.sharding.config.balancer.MigrationBlockers;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.zones.Zones;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.ChunkRequests.DataSizesRequest;
import io.ostraka.sharding.protocol.MembershipRequests.CleanUpRequest;
import io.ostraka.sharding.protocol.MembershipRequests.DropLeftRequest;
import io.ostraka.sharding.protocol.MigrationReplies.CleanUpReply;
import io.ostraka.sharding.protocol.MigrationReplies.DataSizesReply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;

/**
 * Drains and removes a shard. The balancer migrates its chunks (including jumbo chunks), unsharded collections and
 * databases.
 */
public final class ShardDrainer {
    private static final String NOTE =
            "The balancer migrates all data. Databases in dbsToMove are moved last; use movePrimary "
                    + "to move them sooner.";

    private static final Duration LOCK_RETRY_DELAY = Duration.ofMillis(50);
    private static final long SIZES_TIMEOUT_MILLIS = 2_000;

    private final ConfigServices services;
    private final MigrationBlockers blockers;
    private final Balancer balancer;

    public ShardDrainer(ConfigServices services, MigrationBlockers blockers, Balancer balancer) {
        this.services = services;
        this.blockers = blockers;
        this.balancer = balancer;
    }

    /**
     * Begins, or goes on.
     *
     * @return whether it begins
     * @throws CommandException 70; 20 for the last shard there is; 163 for the last one of a zone with ranges
     */
    public boolean start(ShardId id, Operation operation) {
        return services.withShardsLocked(operation, () -> markDraining(id));
    }

    private boolean markDraining(ShardId id) {
        ShardRow shard = services.catalog().shard(id);
        if (shard.draining()) {
            return false;
        }
        List<ShardRow> others = services.catalog().shards().stream()
                .filter(other -> !other.id().equals(id) && !other.draining())
                .toList();
        if (others.stream().allMatch(ShardRow::isDedicated)) {
            throw ILLEGAL_OPERATION.because(
                    "Shard '%s' is the last one that is not draining or dedicated to a tenant; add another before you remove it",
                    id);
        }
        for (String zone : shard.tags()) {
            if (others.stream().anyMatch(other -> other.zones().contains(zone))) {
                continue;
            }
            RetainedLayout.checkZoneUnused(services.store(), zone);
            boolean has = services.store().find(Zones.TAGS, new BsonDocument("tag", new BsonString(zone))).stream()
                    .findAny()
                    .isPresent();
            if (has) {
                throw ZONE_STILL_IN_USE.because(
                        "Cannot remove shard '%s': it is the last shard of zone '%s', which has ranges. Add a "
                                + "shard with sh.addShardToZone, or remove the ranges.",
                        id, zone);
            }
            if (MovedTenant.anyIn(services.store(), zone)) {
                throw ZONE_STILL_IN_USE.because(
                        "Cannot remove shard '%s': it is the last shard of zone '%s', which has tenants. Add a shard with sh.addShardToZone, or run releaseTenant.",
                        id, zone);
            }
        }
        var _ = services.catalog().betweenDatabaseCreations(() -> {
            change(shard.draining(true), "removeShard.start");
            return shard;
        });
        balancer.wake();
        return true;
    }

    /** The shard stays, with what it has by now. @throws CommandException 70 */
    void stop(ShardId id, Operation operation) {
        var _ = services.withShardsLocked(operation, () -> {
            ShardRow shard = services.catalog().shard(id);
            if (shard.draining()) {
                change(shard.draining(false), "removeShard.stop");
            }
            return shard;
        });
    }

    private void change(ShardRow shard, String what) {
        services.store()
                .commit(List.of(
                        new CatalogStore.Change.Put(ClusterCatalog.SHARDS, shard.document()),
                        services.changelog().change(what, "", named(shard.id()))));
    }

    private static BsonDocument named(ShardId id) {
        return new BsonDocument("shard", new BsonString(id.name()));
    }

    /**
     * What is left on a shard.
     *
     * @param remaining counts, {@code {chunks, dbs, jumboChunks, collectionsToMove, moves}} and those only the shard knows
     * @param databases whose primary it is
     * @param collections that are never split
     */
    record Left(BsonDocument remaining, List<String> databases, List<String> collections) {
        boolean isNothing() {
            return remaining.values().stream()
                    .allMatch(value -> value.asNumber().longValue() == 0);
        }

        /** Whether only documents are left that nobody owns. */
        boolean isCleaning() {
            return remaining.entrySet().stream()
                    .allMatch(entry -> entry.getKey().equals(CLEANING)
                            || entry.getValue().asNumber().longValue() == 0);
        }

        /** Adds {@code {remaining, note, blockers, dbsToMove, collectionsToMove}}. */
        BsonDocument into(BsonDocument reply, List<MigrationBlocker> blockers) {
            return MigrationBlocker.putInto(reply.append("remaining", remaining), blockers)
                    .append("note", new BsonString(blockers.isEmpty() ? NOTE : MigrationBlocker.text(blockers)))
                    .append("dbsToMove", names(databases))
                    .append("collectionsToMove", names(collections));
        }
    }

    static final String CLEANING = "rangesToCleanUp";

    static BsonArray names(List<String> names) {
        return new BsonArray(names.stream().map(BsonString::new).toList());
    }

    public List<String> databases(ShardId id) {
        return services.catalog().databases().stream()
                .filter(row -> row.primary().equals(id))
                .map(DatabaseRow::name)
                .sorted()
                .toList();
    }

    /** Looks at the catalog, and asks the shard itself when nothing is left there by it. */
    Left left(ShardId id, Operation operation) {
        // Counted first, so that the catalog shows the result of an operation that ends meanwhile.
        long moves = services.locks().countUsing(id);
        long chunks = 0;
        long jumbo = 0;
        List<String> collections = new ArrayList<>();

        for (CollectionRow row : services.catalog().collections(Optional.empty())) {
            int here = services.catalog()
                    .table(row.namespace())
                    .map(table -> table.chunksOf(id))
                    .orElse(0);
            if (here == 0) {
                continue;
            }
            if (row.isUnsplittable()) {
                collections.add(row.namespace().toString());
            } else {
                chunks += here;
                jumbo += services.catalog().jumboChunks(row.namespace()).stream()
                        .filter(chunk -> chunk.shard().equals(id))
                        .count();
            }
        }
        List<String> databases = databases(id);
        BsonDocument remaining = new BsonDocument("chunks", new BsonInt64(chunks))
                .append("dbs", new BsonInt64(databases.size()))
                .append("jumboChunks", new BsonInt64(jumbo))
                .append("collectionsToMove", new BsonInt64(collections.size()))
                .append("moves", new BsonInt64(moves));
        Left left = new Left(remaining, databases, collections);
        if (left.isNothing()) {
            // Cursors keep what they read, so what is left behind can go at once.
            CleanUpReply cleaned =
                    CleanUpReply.parse(services.shards().call(id, new CleanUpRequest().toBson(), operation.deadline()));
            remaining
                    .append(CLEANING, new BsonInt64(cleaned.ranges()))
                    .append("preparedTransactions", new BsonInt64(cleaned.preparedTransactions()))
                    // Prepared participants depend on these.
                    .append("commitDecisions", new BsonInt64(cleaned.commitDecisions()))
                    .append("reshardings", new BsonInt64(cleaned.reshardings()));
        }
        return left;
    }

    /** Returns the rate and the time left while the shard has chunks, unless it is unreachable. */
    Optional<BsonDocument> progress(ShardId id, Operation operation) {
        try {
            DataSizesReply sizes = DataSizesReply.parse(services.shards()
                    .call(
                            id,
                            new DataSizesRequest().toBson(),
                            operation.deadline().atMost(SIZES_TIMEOUT_MILLIS)));
            long bytes =
                    sizes.bytes().values().stream().mapToLong(Long::longValue).sum();
            return bytes == 0
                    ? Optional.empty()
                    : Optional.of(services.moves()
                            .progress(migration -> migration.donor().equals(id), bytes));
        } catch (CommandException unreachable) {
            return Optional.empty();
        }
    }

    List<MigrationBlocker> blockers(ShardId id) {
        return blockers.ofDrain(id);
    }

    /**
     * Removes a shard if it is drained, with its empty collections.
     *
     * @return what prevents the removal, or nothing
     */
    Left complete(ShardId id, Operation operation) {
        checkDraining(id);
        // The first check runs without the lock, which an unreachable shard needs to report a new address.
        Left left = left(id, operation);
        while (left.isNothing()) {
            Optional<Left> result = services.withShardsLocked(
                    operation,
                    () -> services.locks()
                            .tryAcquire(LockRequest.shardRemoval(id))
                            .map(ticket -> {
                                try (ticket) {
                                    return removeIfDrained(id, operation);
                                }
                            }));
            if (result.isPresent()) {
                return result.get();
            }
            // An operation has just requested the shard. It is counted once it has its locks.
            operation.sleep(LOCK_RETRY_DELAY);
            left = left(id, operation);
        }
        return left;
    }

    private Left removeIfDrained(ShardId id, Operation operation) {
        checkDraining(id);
        Left left = left(id, operation);
        if (left.isNothing()) {
            ShardRow shard = services.catalog().shard(id);
            var _ = services.shards().call(id, new DropLeftRequest().toBson(), operation.deadline());
            services.store()
                    .commit(List.of(
                            new CatalogStore.Change.Delete(ClusterCatalog.SHARDS, new BsonString(id.name())),
                            services.changelog().change("removeShard", "", named(id))));
            new DirectAccessNotifier(services).notifyMembers(shard, operation);
        }
        return left;
    }

    private void checkDraining(ShardId id) {
        if (!services.catalog().shard(id).draining()) {
            throw ILLEGAL_OPERATION.because(
                    "Shard '%s' is not draining: draining was stopped or never started. Run startShardDraining or removeShard.",
                    id);
        }
    }
}
