package io.ostraka.sharding.config.zones;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.balancer.Zone;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.catalog.MovedTenant;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.catalog.ZoneGuard;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.protocol.TenantRules;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Tells the shards where the documents of moved tenants may be written. Thread-safe. */
@NullMarked
public final class TenantRulesService {
    /** The cluster checks of all shards share one reading of the zone ranges for this long. */
    private static final long SHARED_NANOS = TimeUnit.SECONDS.toNanos(2);

    private record Request(Namespace namespace, ShardId shard) {}

    private record Recent(BsonDocument versions, long nanos) {}

    private final ConfigServices services;
    private volatile @Nullable Recent recent;

    public TenantRulesService(ConfigServices services) {
        this.services = services;
    }

    /** Returns the value of {@link TenantRules#VERSIONS}, or empty if no database has a tenant field. */
    public Optional<BsonDocument> versions() {
        if (TenantCommands.tenantFields(services).byDatabase().isEmpty()) {
            return Optional.empty();
        }
        Recent last = recent;
        return Optional.of(
                last != null && services.clock().nanos() - last.nanos() < SHARED_NANOS
                        ? last.versions()
                        : readVersions());
    }

    /** A version is a hash of what the rules depend on, so it also follows ranges that were edited by hand. */
    private BsonDocument readVersions() {
        BsonTimestamp time = services.store().appliedTime();
        Map<String, String> fields = TenantCommands.tenantFields(services).byDatabase();
        long ofShards = services.catalog().shards().stream()
                .map(ShardRow::zones)
                .toList()
                .hashCode();
        BsonDocument databases = new BsonDocument();
        for (MovedTenant moved : MovedTenant.all(services.store())) {
            String database = moved.tenant().database();
            String field = fields.get(database);
            if (field != null) {
                long earlier =
                        databases.getInt64(database, new BsonInt64(ofShards)).getValue();
                databases.put(database, new BsonInt64(31 * earlier + Objects.hash(field, moved)));
            }
        }
        BsonDocument versions = new BsonDocument("time", time).append("databases", databases);
        recent = new Recent(versions, services.clock().nanos());
        return versions;
    }

    /** Sends the versions to every shard. One that does not get them learns them from its next cluster check. */
    void publish() {
        BsonDocument push = new BsonDocument(TenantRules.PUSH, readVersions());
        for (ShardRow shard : services.catalog().shards()) {
            try {
                var _ = services.shards()
                        .call(shard.id(), push, Deadline.in(services.clock(), ZoneViolations.SHARD_TIMEOUT_MILLIS));
            } catch (CommandException _) {
                // The shard is unreachable, or runs 0.8.0.
            }
        }
    }

    public Command<?> command() {
        return CommandSpec.internal(
                        TenantRules.GET,
                        CommandRequirements.Kind.CONTROL,
                        fields -> new Request(
                                Namespace.parse(fields.ownString()), new ShardId(fields.requiredString("shard"))))
                .handle((request, _) ->
                        rules(request.namespace(), request.shard()).toBson());
    }

    private TenantRules rules(Namespace namespace, ShardId id) {
        services.store().checkPresent();
        ClusterCatalog catalog = services.catalog();
        String field = TenantCommands.tenantFields(services).byDatabase().get(namespace.database());
        if (field == null) {
            return TenantRules.NONE;
        }
        CollectionRow sharded = catalog.collection(namespace)
                .filter(row -> !row.isUnsplittable())
                .orElse(null);
        Namespace leader = ColocationGroup.leaderOf(catalog, namespace);
        ShardRow shard = catalog.shard(id);
        Map<Tenant, String> zones = new HashMap<>();
        for (MovedTenant moved : MovedTenant.of(services.store(), namespace.database())) {
            // A skipped collection can keep earlier ranges, but moveTenant gives it no new ones.
            if (!moved.skips(namespace)) {
                moved.zoneIn(namespace, leader)
                        .filter(zone -> sharded != null || !shard.mayHold(List.of(zone)))
                        .ifPresent(zone -> zones.put(moved.tenant(), zone));
            }
        }
        if (sharded == null) {
            return new TenantRules(namespace.database(), field, zones, null, Map.of());
        }
        Map<KeyRange, String> ranges = new HashMap<>();
        for (Zone zone : ZoneGuard.zonesOf(catalog, sharded)) {
            ranges.put(zone.range(), zone.name());
        }
        return new TenantRules(namespace.database(), field, zones, sharded.key(), ranges);
    }
}
