package io.ostraka.sharding.config.zones;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.balancer.Zone;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.MovedTenant;
import io.ostraka.sharding.catalog.ZoneGuard;
import io.ostraka.sharding.config.services.ConfigServices;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Gives a collection the ranges of its database's moved tenants when it gets a shard key. Single use. */
@NullMarked
public final class TenantCoverage {
    private final ConfigServices services;
    private final Namespace namespace;
    private final ShardKey key;
    private final Operation operation;
    private final List<MovedTenant> tenants;

    /** The ranges of each tenant that the key keeps in a few. */
    private final Map<Tenant, List<TenantRanges.Bounds>> ranges = new HashMap<>();

    /** Reads the collection if the key has fields before the tenant field. */
    public TenantCoverage(ConfigServices services, Namespace namespace, ShardKey key, Operation operation) {
        this.services = services;
        this.namespace = namespace;
        this.key = key;
        this.operation = operation;
        String field = TenantCommands.tenantFields(services).byDatabase().get(namespace.database());
        if (field == null) {
            tenants = List.of();
            return;
        }
        tenants = MovedTenant.of(services.store(), namespace.database());
        for (MovedTenant moved : tenants) {
            if (!moved.skips(namespace)) {
                new TenantRanges(services, moved.tenant(), field, moved.ranges(), operation)
                        .under(namespace, key)
                        .ifPresent(found -> ranges.put(moved.tenant(), found));
            }
        }
    }

    /** Whether the collection's database has moved tenants. */
    public static boolean isNeeded(ConfigServices services, Namespace namespace) {
        return TenantCommands.tenantFields(services).byDatabase().containsKey(namespace.database())
                && !MovedTenant.of(services.store(), namespace.database()).isEmpty();
    }

    /** Stores the ranges that are missing. */
    public void store() {
        editStored(edit -> {
            for (MovedTenant moved : MovedTenant.of(services.store(), namespace.database())) {
                if (!moved.skips(namespace)) {
                    assign(edit, moved.tenant(), moved.zone());
                }
            }
        });
    }

    /** Takes back {@link #store} after the collection could not be sharded. */
    public void discard() {
        editStored(_ -> {});
    }

    /** Whether {@link #addTo} takes care of a present zone range under the new key, so that the client need not. */
    public boolean replaces(BsonDocument row) {
        return !row.containsKey(ZoneGuard.FORMER_ZONE)
                && tenants.stream()
                        .anyMatch(moved -> !moved.skips(namespace)
                                && TenantZones.isOf(row, moved.tenant().value()));
    }

    /** Returns the zone ranges of a resharding with those of the tenants. Throws IllegalOperation if a tenant would lose its zone. */
    public List<BsonDocument> addTo(List<BsonDocument> rows) {
        TenantZones edit = new TenantZones(namespace, key, rows, services.ids()::objectId);
        for (MovedTenant moved : tenants) {
            Optional<String> zone = moved.zoneIn(namespace, namespace);
            if (zone.isEmpty() || moved.skips(namespace)) {
                continue;
            }
            if (ranges.containsKey(moved.tenant())) {
                assign(edit, moved.tenant(), zone.get());
            } else if (moved.zoneOfRanges(namespace).isPresent()
                    && !covers(
                            edit, zone.get(), key.bounds().min(), key.bounds().max())) {
                throw ErrorCode.ILLEGAL_OPERATION.because(
                        "Cannot reshard '%s' by %s, which would spread a moved tenant outside its zone '%s'. Choose a key that starts with the tenant field, or run releaseTenant first.",
                        namespace, key, zone.get());
            }
        }
        return edit.rows();
    }

    private void assign(TenantZones edit, Tenant tenant, String zone) {
        for (TenantRanges.Bounds range : ranges.getOrDefault(tenant, List.of())) {
            if (!covers(edit, zone, range.min(), range.max()) && !edit.isAssigned(tenant.value(), range.min())) {
                if (services.catalog().shards().stream().noneMatch(shard -> shard.isDedicatedTo(tenant))) {
                    ZoneGuard.checkIndexesAreZoned(services.catalog(), namespace);
                }
                edit.assign(tenant.value(), range.min(), range.max(), zone);
            }
        }
    }

    private boolean covers(TenantZones edit, String zone, BsonDocument min, BsonDocument max) {
        List<Zone> ofZone = edit.rows().stream()
                .filter(row -> row.getString("tag").getValue().equals(zone))
                .map(row -> new Zone(ZoneGuard.range(key, row), zone))
                .toList();
        return ZoneGuard.covers(
                ofZone, new KeyRange(key.bounds().encode(min), key.bounds().encode(max)));
    }

    /** An unsharded collection first loses its tenants' ranges, which a failed shardCollection may have left for another key. */
    private void editStored(Consumer<TenantZones> change) {
        var _ = services.withShardsLocked(operation, () -> {
            ShardKey present = services.catalog()
                    .collection(namespace)
                    .filter(row -> !row.isUnsplittable())
                    .map(CollectionRow::key)
                    .orElse(null);
            if (present != null && !present.equals(key)) {
                return false; // Another command has sharded it.
            }
            List<BsonDocument> stored = new Zones(services.store(), services.splits()).rows(namespace);
            TenantZones edit = new TenantZones(namespace, key, stored, services.ids()::objectId);
            if (present == null) {
                edit.releaseAll();
            }
            change.accept(edit);
            if (!edit.changes().isEmpty()) {
                services.store().commit(edit.changes());
            }
            return true;
        });
    }
}
