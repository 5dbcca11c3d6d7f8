package io.ostraka.sharding.config.zones;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.config.services.ConfigServices;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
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
 * Finds documents of moved tenants outside their zones, in collections that have no range for them: those that were created or
 * resharded after {@code moveTenant}, or that it skipped. Single use.
 */
@NullMarked
final class UnmovedTenantData {
    private final ConfigServices services;
    private final ClusterCatalog catalog;
    private final Operation operation;
    private final Set<ShardId> missing;
    private final Map<Tenant, String> zones = new HashMap<>();
    private final Map<Namespace, Set<Tenant>> withRanges = new HashMap<>();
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
        for (BsonDocument row : services.store().find(Zones.TAGS, new BsonDocument())) {
            if (row.containsKey(TenantZones.TENANT)) {
                Namespace namespace = Namespace.parse(row.getString("ns").getValue());
                Tenant tenant = Tenant.parse(row.clone().append("db", new BsonString(namespace.database())));
                zones.put(tenant, row.getString("tag").getValue());
                withRanges.computeIfAbsent(namespace, _ -> new HashSet<>()).add(tenant);
            }
        }
        Map<String, String> fields = TenantCommands.tenantFields(services).byDatabase();
        zones.keySet().stream()
                .collect(Collectors.groupingBy(Tenant::database, TreeMap::new, Collectors.toList()))
                .forEach((database, tenants) -> {
                    String field = fields.get(database);
                    if (field != null) {
                        catalog.database(database).ifPresent(row -> examine(database, row.primary(), field, tenants));
                    }
                });
        return found;
    }

    private void examine(String database, ShardId primary, String field, List<Tenant> tenants) {
        Set<String> names = new TreeSet<>(TenantRanges.collectionNames(
                read(primary, database, new Document("listCollections", 1).append("nameOnly", true))));
        catalog.collections(Optional.of(database)).stream()
                .filter(row -> !GlobalIndex.holdsEntries(row.namespace()))
                .forEach(row -> names.add(row.namespace().collection()));
        for (String name : names) {
            Namespace namespace = new Namespace(database, name);
            Set<Tenant> assigned = withRanges.getOrDefault(
                    ColocationGroup.of(catalog, namespace)
                            .map(group -> group.leader().namespace())
                            .orElse(namespace),
                    Set.of());
            Set<ShardId> owners =
                    catalog.table(namespace).map(RoutingTable::shards).orElse(Set.of(primary));
            tenants.stream()
                    .filter(tenant -> !assigned.contains(tenant))
                    .collect(Collectors.groupingBy(
                            zones::get, TreeMap::new, Collectors.mapping(Tenant::value, Collectors.toList())))
                    .forEach((zone, values) -> owners.stream()
                            .filter(shard -> !catalog.shard(shard).mayHold(List.of(zone)))
                            .forEach(shard -> search(namespace, shard, zone, field, values)));
        }
    }

    private void search(Namespace namespace, ShardId shard, String zone, String field, List<BsonValue> tenants) {
        Document aggregate = new Document("aggregate", namespace.collection())
                .append(
                        "pipeline",
                        List.of(
                                new Document("$match", new Document(field, new Document("$in", tenants))),
                                new Document("$limit", 1),
                                new Document("$project", new Document("_id", 0).append("tenant", "$" + field))))
                .append("collation", new Document("locale", "simple"));
        for (BsonDocument match : read(shard, namespace.database(), aggregate)) {
            BsonDocument violation = ZoneViolations.violation("tenant", namespace.toString())
                    .append("zone", new BsonString(zone))
                    .append("shard", new BsonString(shard.name()));
            violation.putAll(match);
            found.add(violation);
        }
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
