package io.ostraka.sharding.catalog;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.balancer.Zone;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Rejects a move that would take data to a shard outside its zone, or other data to a dedicated shard. */
@NullMarked
public final class ZoneGuard {
    /** The field of a tenant's range in {@code config.tags} that names the zone that it has displaced. */
    public static final String FORMER_ZONE = "formerTag";

    private ZoneGuard() {}

    /** Returns the range of a {@code config.tags} document. Throws BadValue or FailedToParse if it is no range of the key. */
    public static KeyRange range(ShardKey key, BsonDocument row) {
        byte[] min = key.bounds().encode(key.bounds().complete(row.getDocument("min")));
        byte[] max = key.bounds().encode(key.bounds().complete(row.getDocument("max")));
        if (Arrays.compareUnsigned(min, max) >= 0) {
            throw ErrorCode.FAILED_TO_PARSE.because(
                    "min %s must be below max %s", row.getDocument("min"), row.getDocument("max"));
        }
        return new KeyRange(min, max);
    }

    /** Throws IllegalOperation unless the shard may receive this range of the collection. */
    public static void check(ClusterCatalog catalog, CollectionRow collection, KeyRange range, ShardRow recipient) {
        List<Zone> zones = zonesOf(catalog, collection).stream()
                .filter(zone -> zone.range().overlaps(range))
                .toList();
        for (Zone zone : zones) {
            if (!recipient.mayHold(List.of(zone.name()))) {
                throw ErrorCode.ILLEGAL_OPERATION.because(
                        "Cannot move data of '%s' to shard '%s': it belongs to zone '%s', and that shard does not. Choose a shard of the zone, or change the zone's ranges first.",
                        collection.namespace(), recipient.id(), zone.name());
            }
        }
        if (!covers(zones, range)) {
            recipient.checkNotDedicated();
        }
    }

    /** Returns a collection's zones. A colocated collection has those of its leader. */
    public static List<Zone> zonesOf(ClusterCatalog catalog, CollectionRow collection) {
        Optional<ColocationGroup> group = ColocationGroup.of(catalog, collection.namespace());
        CollectionRow leader = group.map(ColocationGroup::leader).orElse(collection);
        List<Zone> zones = new ArrayList<>();
        for (BsonDocument row : rows(catalog, leader.namespace())) {
            try {
                BsonDocument bounds = new BsonDocument();
                for (String side : List.of("min", "max")) {
                    BsonDocument bound = leader.key().bounds().complete(row.getDocument(side));
                    bounds.put(
                            side,
                            group.map(found -> found.translate(bound, collection.key()))
                                    .orElse(bound));
                }
                zones.add(new Zone(
                        range(collection.key(), bounds), row.getString("tag").getValue()));
            } catch (CommandException _) {
                // The balancer ignores a range of another key too.
            }
        }
        return zones;
    }

    public static boolean covers(List<Zone> zones, KeyRange whole) {
        byte[] reached = whole.min();
        for (KeyRange part : zones.stream().map(Zone::range).sorted().toList()) {
            if (part.contains(reached)) {
                reached = part.max();
            }
        }
        return Arrays.compareUnsigned(reached, whole.max()) >= 0;
    }

    /** Whether a zone confines data of the collection. A tenant that only has a shard of its own does not count. */
    public static boolean isZoned(ClusterCatalog catalog, Namespace namespace) {
        Set<String> dedicated = catalog.shards().stream()
                .flatMap(shard -> shard.dedicatedZone().stream())
                .collect(Collectors.toSet());
        Namespace leader = ColocationGroup.leaderOf(catalog, namespace);
        return rows(catalog, leader).stream()
                .anyMatch(row -> row.containsKey(FORMER_ZONE)
                        || !dedicated.contains(row.getString("tag").getValue()));
    }

    /** Throws IllegalOperation if the collection, or one that follows it, has a global index without a zone. */
    public static void checkIndexesAreZoned(ClusterCatalog catalog, Namespace namespace) {
        List<CollectionRow> members = ColocationGroup.of(catalog, namespace)
                .map(ColocationGroup::members)
                .orElseGet(() -> catalog.collection(namespace).stream().toList());
        for (CollectionRow member : members) {
            for (StoredGlobalIndex index : member.declaredIndexes()) {
                if (index.zone().isEmpty()) {
                    throw ErrorCode.ILLEGAL_OPERATION.because(
                            "Cannot give '%s' a zone, because its global index %s stores values on every shard. First repeat its createIndex with global: {zone: \"NAME\"}.",
                            member.namespace(), index.name());
                }
            }
        }
    }

    private static List<BsonDocument> rows(ClusterCatalog catalog, Namespace namespace) {
        return catalog.store().find("tags", new BsonDocument("ns", new BsonString(namespace.toString())));
    }
}
