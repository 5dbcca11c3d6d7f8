package io.ostraka.sharding.catalog;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.placement.Namespace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A tenant that {@code moveTenant} has given a zone. From data format 12, it is a document of {@code config.tenantZones}. Without
 * one, it is derived from its ranges, which do not show whether a collection without them was skipped or created later.
 *
 * @param skipped the collections to which the zone does not apply; null if the tenant is derived
 * @param ranges its documents in {@code config.tags}
 */
@NullMarked
public record MovedTenant(
        Tenant tenant, String zone, @Nullable Set<String> skipped, List<BsonDocument> ranges) {
    public static final String COLLECTION = "tenantZones";

    /** The field of a document in {@code config.tags} that names its tenant. */
    public static final String TENANT = "tenant";

    public static List<MovedTenant> all(CatalogStore store) {
        return read(store, _ -> true);
    }

    public static List<MovedTenant> of(CatalogStore store, String database) {
        return read(store, database::equals);
    }

    private static List<MovedTenant> read(CatalogStore store, Predicate<String> databases) {
        Map<Tenant, List<BsonDocument>> ranges = new LinkedHashMap<>();
        store.scan("tags", row -> {
            BsonValue value = row.get(TENANT);
            if (value != null && row.get("ns") instanceof BsonString name) {
                String database = Namespace.parse(name.getValue()).database();
                if (databases.test(database)) {
                    Tenant tenant =
                            Tenant.parse(new BsonDocument("db", new BsonString(database)).append(TENANT, value));
                    ranges.computeIfAbsent(tenant, _ -> new ArrayList<>()).add(row.toBson());
                }
            }
        });
        List<MovedTenant> moved = new ArrayList<>();
        for (BsonDocument stored : store.find(COLLECTION, new BsonDocument())) {
            Tenant tenant = Tenant.parse(stored.getDocument("_id"));
            if (databases.test(tenant.database())) {
                Set<String> skipped = stored.getArray("skip").stream()
                        .map(name -> name.asString().getValue())
                        .collect(Collectors.toSet());
                List<BsonDocument> own = Objects.requireNonNullElse(ranges.remove(tenant), List.of());
                moved.add(new MovedTenant(tenant, stored.getString("zone").getValue(), skipped, own));
            }
        }
        ranges.forEach((tenant, rows) -> {
            // A skipped collection can keep the range of an earlier move.
            BsonDocument newest = rows.stream()
                    .max(Comparator.comparing(row -> row.get("_id"), ValueOrder.ORDER))
                    .orElseThrow();
            moved.add(new MovedTenant(tenant, newest.getString("tag").getValue(), null, rows));
        });
        return moved;
    }

    /** Returns the change that stores a tenant's zone. The caller checks the data format. */
    public static CatalogStore.Change put(Tenant tenant, String zone, Set<String> skipped) {
        BsonArray names = new BsonArray(
                new TreeSet<>(skipped).stream().map(BsonString::new).toList());
        return new CatalogStore.Change.Put(
                COLLECTION,
                new BsonDocument("_id", tenant.toBson())
                        .append("zone", new BsonString(zone))
                        .append("skip", names));
    }

    /** Returns the changes that delete the documents of these tenants. */
    public static List<CatalogStore.Change> delete(CatalogStore store, Predicate<Tenant> tenants) {
        return store.find(COLLECTION, new BsonDocument()).stream()
                .map(stored -> stored.getDocument("_id"))
                .filter(id -> tenants.test(Tenant.parse(id)))
                .<CatalogStore.Change>map(id -> new CatalogStore.Change.Delete(COLLECTION, id))
                .toList();
    }

    /** Whether a stored tenant has this zone. It may have no range at present. */
    public static boolean anyIn(CatalogStore store, String zone) {
        return !store.find(COLLECTION, new BsonDocument("zone", new BsonString(zone)))
                .isEmpty();
    }

    public boolean skips(Namespace namespace) {
        return skipped != null && skipped.contains(namespace.collection());
    }

    /** Returns the zone of its ranges in a collection, if it has any there. */
    public Optional<String> zoneOfRanges(Namespace namespace) {
        BsonString name = new BsonString(namespace.toString());
        for (BsonDocument row : ranges) {
            if (name.equals(row.get("ns"))) {
                return Optional.of(row.getString("tag").getValue());
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the zone in which its documents of a collection must be, or empty if they may be anywhere.
     *
     * @param leader the collection itself, or the leader of its colocation group
     */
    public Optional<String> zoneIn(Namespace namespace, Namespace leader) {
        return skipped == null || skips(namespace) ? zoneOfRanges(leader) : Optional.of(zone);
    }
}
