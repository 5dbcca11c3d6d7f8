package io.ostraka.sharding.config.zones;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.MovedTenant;
import io.ostraka.sharding.catalog.ZoneGuard;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/**
 * Edits a copy of one collection's zone ranges. A tenant's range records the tenant and the zone that it has displaced, so that a
 * release can restore that zone.
 */
@NullMarked
final class TenantZones {
    private static final String TENANT = MovedTenant.TENANT;
    private static final String FORMER_ZONE = ZoneGuard.FORMER_ZONE;

    private final Namespace namespace;
    private final ShardKey key;
    private final Supplier<ObjectId> ids;
    private final List<BsonDocument> stored;
    private final List<BsonDocument> rows;

    TenantZones(Namespace namespace, ShardKey key, List<BsonDocument> stored, Supplier<ObjectId> ids) {
        this.namespace = namespace;
        this.key = key;
        this.ids = ids;
        this.stored = stored;
        rows = new ArrayList<>(stored);
    }

    static boolean isOf(BsonDocument row, BsonValue tenant) {
        return row.containsKey(TENANT) && ValueOrder.equal(row.get(TENANT), tenant);
    }

    /** Returns the tenant's ranges to their former zones, and joins them with their neighbors. */
    void release(BsonValue tenant) {
        for (BsonDocument row : rangesOf(tenant)) {
            rows.remove(row);
            if (row.containsKey(FORMER_ZONE)) {
                BsonDocument min = takeNeighbor(row, "min", "max");
                BsonDocument max = takeNeighbor(row, "max", "min");
                rows.add(row(min, max, row.getString(FORMER_ZONE)));
            }
        }
    }

    void releaseAll() {
        for (BsonDocument row : rows()) {
            BsonValue tenant = row.get(TENANT);
            if (tenant != null) {
                release(tenant);
            }
        }
    }

    /** Removes the adjoining range of the former zone, if there is one, and returns the new bound on that side. */
    private BsonDocument takeNeighbor(BsonDocument released, String side, String facing) {
        Optional<BsonDocument> neighbor = rows.stream()
                .filter(row -> !row.containsKey(TENANT)
                        && row.getString("tag").equals(released.getString(FORMER_ZONE))
                        && compare(bound(row, facing), bound(released, side)) == 0)
                .findFirst();
        neighbor.ifPresent(rows::remove);
        return bound(neighbor.orElse(released), side);
    }

    /** Gives a range to the tenant's zone. The parts of other ranges outside it keep their zones. */
    void assign(BsonValue tenant, BsonDocument min, BsonDocument max, String zone) {
        List<BsonDocument> overlapping = rows.stream()
                .filter(row -> compare(bound(row, "min"), max) < 0 && compare(min, bound(row, "max")) < 0)
                .sorted((one, other) -> compare(bound(one, "min"), bound(other, "min")))
                .toList();
        BsonString name = new BsonString(zone);
        BsonDocument reached = min;
        for (BsonDocument row : overlapping) {
            if (row.containsKey(TENANT)) {
                throw ErrorCode.RANGE_OVERLAP_CONFLICT.because(
                        "The shard key of '%s' does not separate this tenant from another one that was moved",
                        namespace);
            }
            rows.remove(row);
            BsonDocument low = bound(row, "min");
            BsonDocument high = bound(row, "max");
            add(row(low, min, row.getString("tag")));
            add(row(max, high, row.getString("tag")));
            add(row(reached, low, name).append(TENANT, tenant));
            BsonDocument from = compare(low, reached) > 0 ? low : reached;
            reached = compare(high, max) < 0 ? high : max;
            add(row(from, reached, name).append(TENANT, tenant).append(FORMER_ZONE, row.get("tag")));
        }
        add(row(reached, max, name).append(TENANT, tenant));
    }

    /** Whether one of the tenant's ranges starts at a bound. */
    boolean isAssigned(BsonValue tenant, BsonDocument min) {
        return rangesOf(tenant).stream().anyMatch(row -> compare(bound(row, "min"), min) == 0);
    }

    List<BsonDocument> rangesOf(BsonValue tenant) {
        return rows.stream().filter(row -> isOf(row, tenant)).toList();
    }

    List<BsonDocument> rows() {
        return List.copyOf(rows);
    }

    /** Returns the changes that store the edits. Deletions come first, because lower bounds are unique. */
    List<CatalogStore.Change> changes() {
        Set<BsonDocument> before = new HashSet<>(stored);
        Set<BsonDocument> after = new HashSet<>(rows);
        return Stream.<CatalogStore.Change>concat(
                        stored.stream()
                                .filter(row -> !after.contains(row))
                                .map(row -> new CatalogStore.Change.Delete(Zones.TAGS, row.get("_id"))),
                        rows.stream()
                                .filter(row -> !before.contains(row))
                                .map(row -> new CatalogStore.Change.Put(Zones.TAGS, row)))
                .toList();
    }

    private void add(BsonDocument row) {
        if (compare(bound(row, "min"), bound(row, "max")) < 0) {
            rows.add(row);
        }
    }

    private BsonDocument row(BsonDocument min, BsonDocument max, BsonString zone) {
        return new BsonDocument("_id", new BsonObjectId(ids.get()))
                .append("ns", new BsonString(namespace.toString()))
                .append("min", min)
                .append("max", max)
                .append("tag", zone);
    }

    BsonDocument bound(BsonDocument row, String side) {
        return key.bounds().complete(row.getDocument(side));
    }

    private int compare(BsonDocument one, BsonDocument other) {
        return Arrays.compareUnsigned(key.bounds().encode(one), key.bounds().encode(other));
    }
}
