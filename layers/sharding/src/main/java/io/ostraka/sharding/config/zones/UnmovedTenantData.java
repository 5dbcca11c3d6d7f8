package io.ostraka.sharding.config.zones;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.balancer.Zone;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.catalog.MovedTenant;
import io.ostraka.sharding.catalog.ZoneGuard;
import io.ostraka.sharding.config.services.ConfigServices;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Finds documents of moved tenants that are outside their zones and in none of their ranges, as in a collection that
 * {@code moveTenant} has skipped. Single use.
 */
@NullMarked
final class UnmovedTenantData {
    private final ConfigServices services;
    private final ClusterCatalog catalog;
    private final Operation operation;
    private final Set<ShardId> missing;
    private final List<BsonDocument> found = new ArrayList<>();

    /** Adds the shards that do not reply in time to {@code missing}. */
    UnmovedTenantData(ConfigServices services, Set<ShardId> missing, Operation operation) {
        this.services = services;
        this.missing = missing;
        this.operation = operation;
        catalog = services.catalog();
    }

    /** Returns at most one violation for each collection, zone and shard. */
    List<BsonDocument> find() {
        Map<String, String> fields = TenantCommands.tenantFields(services).byDatabase();
        MovedTenant.all(services.store()).stream()
                .collect(Collectors.groupingBy(moved -> moved.tenant().database(), TreeMap::new, Collectors.toList()))
                .forEach((database, tenants) -> {
                    String field = fields.get(database);
                    if (field != null) {
                        catalog.database(database).ifPresent(row -> examine(database, row.primary(), field, tenants));
                    }
                });
        return found;
    }

    private void examine(String database, ShardId primary, String field, List<MovedTenant> tenants) {
        Set<String> names = new TreeSet<>(TenantRanges.collectionNames(
                read(primary, database, new Document("listCollections", 1).append("nameOnly", true))));
        catalog.collections(Optional.of(database)).stream()
                .filter(row -> !GlobalIndex.holdsEntries(row.namespace()))
                .forEach(row -> names.add(row.namespace().collection()));
        for (String name : names) {
            Namespace namespace = new Namespace(database, name);
            Namespace leader = ColocationGroup.leaderOf(catalog, namespace);
            CollectionRow sharded = catalog.collection(namespace)
                    .filter(row -> !row.isUnsplittable())
                    .orElse(null);
            int position = sharded == null ? -1 : sharded.key().fields().indexOf(field);
            Map<String, List<BsonValue>> byZone = new TreeMap<>();
            for (MovedTenant moved : tenants) {
                String zone = moved.zoneIn(namespace, leader).orElse(moved.zone());
                // Without a prefix, a tenant has one range, whose chunks are reported by themselves.
                if (position > 0 || !moved.zoneOfRanges(leader).equals(Optional.of(zone))) {
                    byZone.computeIfAbsent(zone, _ -> new ArrayList<>())
                            .add(moved.tenant().value());
                }
            }
            Set<ShardId> owners =
                    catalog.table(namespace).map(RoutingTable::shards).orElse(Set.of(primary));
            byZone.forEach((zone, values) -> owners.stream()
                    .filter(shard -> !catalog.shard(shard).mayHold(List.of(zone)))
                    .forEach(shard -> report(
                            namespace,
                            shard,
                            zone,
                            sharded == null || position < 0
                                    ? anyTenant(namespace, shard, field, values)
                                    : tenantOutsideRanges(sharded, shard, zone, position, values))));
        }
    }

    private void report(Namespace namespace, ShardId shard, String zone, Optional<BsonValue> tenant) {
        tenant.ifPresent(value -> found.add(ZoneViolations.violation("tenant", namespace.toString())
                .append("zone", new BsonString(zone))
                .append("shard", new BsonString(shard.name()))
                .append("tenant", value)));
    }

    private Optional<BsonValue> anyTenant(Namespace namespace, ShardId shard, String field, List<BsonValue> tenants) {
        return aggregate(
                        namespace,
                        shard,
                        new Document("$match", new Document(field, new Document("$in", tenants))),
                        new Document("$limit", 1),
                        new Document("$project", new Document("_id", 0).append("tenant", "$" + field)))
                .stream()
                .findFirst()
                .map(match -> match.get("tenant"));
    }

    private Optional<BsonValue> tenantOutsideRanges(
            CollectionRow collection, ShardId shard, String zone, int position, List<BsonValue> tenants) {
        ShardKey key = collection.key();
        List<Zone> ranges = ZoneGuard.zonesOf(catalog, collection).stream()
                .filter(range -> range.name().equals(zone))
                .toList();
        List<BsonDocument> groups = aggregate(
                collection.namespace(),
                shard,
                new Document("$match", new Document(key.fields().get(position), new Document("$in", tenants))),
                new Document(
                        "$group",
                        new Document(
                                "_id", TenantRanges.keyValues(key, key.fields().subList(0, position + 1)))),
                // At least one of so many prefixes has no range.
                new Document("$limit", TenantRanges.MAX_PREFIXES * tenants.size() + 1));
        for (BsonDocument group : groups) {
            List<BsonValue> values = group.getArray("_id");
            TenantRanges.Bounds bounds = TenantRanges.bounds(key, values.subList(0, position), values.getLast());
            KeyRange keys =
                    new KeyRange(key.bounds().encode(bounds.min()), key.bounds().encode(bounds.max()));
            if (!ZoneGuard.covers(ranges, keys)) {
                return Optional.of(values.getLast());
            }
        }
        return Optional.empty();
    }

    private List<BsonDocument> aggregate(Namespace namespace, ShardId shard, Document... stages) {
        return read(
                shard,
                namespace.database(),
                new Document("aggregate", namespace.collection())
                        .append("pipeline", List.of(stages))
                        .append("collation", new Document("locale", "simple")));
    }

    private List<BsonDocument> read(ShardId shard, String database, Document command) {
        if (missing.contains(shard)) {
            return List.of();
        }
        try {
            return TenantRanges.read(
                    services,
                    shard,
                    command.append("$db", database),
                    operation.deadline().atMost(ZoneViolations.SHARD_TIMEOUT_MILLIS));
        } catch (CommandException unreachable) {
            operation.checkAlive();
            missing.add(shard);
            return List.of();
        }
    }
}
