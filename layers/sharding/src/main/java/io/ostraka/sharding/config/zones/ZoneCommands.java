package io.ostraka.sharding.config.zones;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.RANGE_OVERLAP_CONFLICT;
import static io.ostraka.core.error.ErrorCode.SHARD_KEY_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.ZONE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.ZONE_STILL_IN_USE;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.catalog.MovedTenant;
import io.ostraka.sharding.catalog.RetainedLayout;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.catalog.ZoneGuard;
import io.ostraka.sharding.config.services.ConfigServices;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;

/**
 * Commands that assign shards and key ranges to zones, also called tags.
 *
 * <pre>
 * { addShardToZone: shard, zone: name }                         →  { }
 * { removeShardFromZone: shard, zone: name }                    →  { }   163 for the last shard of a zone with ranges
 * { updateZoneKeyRange: "db.coll", min, max, zone: name | null } →  { }   null takes the range out
 * </pre>
 *
 * The collection of a range need not be sharded yet. Bounds may be prefixes of the key.
 */
public final class ZoneCommands {
    private static final Set<BsonType> HASHES = EnumSet.of(BsonType.INT64, BsonType.MIN_KEY, BsonType.MAX_KEY);

    private final ConfigServices services;
    private final Zones zones;
    private final Runnable onChange;

    public ZoneCommands(ConfigServices services, Zones zones, Runnable onChange) {
        this.services = services;
        this.zones = zones;
        this.onChange = onChange;
    }

    private record ShardRequest(ShardId shard, String zone) {}

    private record RangeRequest(Namespace namespace, BsonDocument min, BsonDocument max, Optional<String> zone) {}

    public List<Command<?>> all() {
        return List.of(
                ShardingSpecs.ADD_SHARD_TO_ZONE
                        .forwarded()
                        .withParser(ZoneCommands::shardRequest)
                        .handle((request, operation) -> services.withShardsLocked(operation, () -> add(request))),
                ShardingSpecs.REMOVE_SHARD_FROM_ZONE
                        .forwarded()
                        .withParser(ZoneCommands::shardRequest)
                        .handle((request, operation) -> services.withShardsLocked(operation, () -> remove(request))),
                ShardingSpecs.UPDATE_ZONE_KEY_RANGE
                        .forwarded()
                        .withParser(ZoneCommands::rangeRequest)
                        .handle((request, operation) -> services.withShardsLocked(operation, () -> update(request))));
    }

    private static ShardRequest shardRequest(Fields fields) {
        String zone = fields.requiredString("zone");
        if (zone.isEmpty()) {
            throw BAD_VALUE.because("The zone name cannot be empty");
        }
        return new ShardRequest(new ShardId(fields.ownString()), zone);
    }

    private static RangeRequest rangeRequest(Fields fields) {
        return new RangeRequest(
                Namespace.parse(fields.ownString()),
                fields.requiredDocument("min").toBson(),
                fields.requiredDocument("max").toBson(),
                fields.string("zone"));
    }

    private BsonDocument add(ShardRequest request) {
        ShardRow shard = services.catalog().shard(request.shard);
        BsonArray tags = shard.document().getArray("tags", new BsonArray()).clone();
        BsonString zone = new BsonString(request.zone);
        if (!tags.contains(zone)) {
            tags.add(zone);
            put(shard, tags);
        }
        onChange.run();
        return new BsonDocument();
    }

    private BsonDocument remove(ShardRequest request) {
        ShardRow shard = services.catalog().shard(request.shard);
        BsonArray tags = shard.document().getArray("tags", new BsonArray()).clone();
        BsonString zone = new BsonString(request.zone);
        if (!tags.contains(zone)) {
            return new BsonDocument();
        }
        if (shard.dedicatedZone().equals(Optional.of(request.zone))) {
            shard.checkNotDedicated();
        }
        boolean others = services.catalog().shards().stream()
                .anyMatch(
                        other -> !other.id().equals(shard.id()) && other.zones().contains(request.zone));
        if (!others && !zones.rowsOf(request.zone).isEmpty()) {
            throw ZONE_STILL_IN_USE.because(
                    "Shard '%s' is the last shard of zone '%s', which has ranges. Remove them first with "
                            + "sh.removeRangeFromZone.",
                    shard.id(), request.zone);
        }
        if (!others && MovedTenant.anyIn(services.store(), request.zone)) {
            throw ZONE_STILL_IN_USE.because(
                    "Shard '%s' is the last shard of zone '%s', which has tenants. Run releaseTenant first.",
                    shard.id(), request.zone);
        }
        if (!others) {
            RetainedLayout.checkZoneUnused(services.store(), request.zone);
        }
        tags.remove(zone);
        put(shard, tags);
        onChange.run();
        return new BsonDocument();
    }

    private void put(ShardRow shard, BsonArray tags) {
        BsonDocument row = shard.document().clone();
        row.put("tags", tags);
        services.store().commit(List.of(new CatalogStore.Change.Put(ClusterCatalog.SHARDS, row)));
    }

    /** The ends of a range, with all fields of the key if there is one. */
    private record Bounds(Optional<ShardKey> key, BsonDocument min, BsonDocument max) {
        /** Whether a row is of this range. People may have written fewer fields than the key has. */
        boolean areOf(BsonDocument row) {
            return min.equals(whole(row.getDocument("min"))) && max.equals(whole(row.getDocument("max")));
        }

        private BsonDocument whole(BsonDocument bound) {
            try {
                return key.map(known -> known.bounds().complete(bound)).orElse(bound);
            } catch (CommandException ofNoKey) {
                return bound;
            }
        }
    }

    private Bounds bounds(RangeRequest request) {
        Optional<ShardKey> key = services.catalog()
                .collection(request.namespace)
                .filter(row -> !row.isUnsplittable())
                .map(CollectionRow::key);
        BsonDocument min = key.map(known -> complete(known, request.min)).orElse(request.min);
        BsonDocument max = key.map(known -> complete(known, request.max)).orElse(request.max);
        if (!new ArrayList<>(min.keySet()).equals(new ArrayList<>(max.keySet())) || min.isEmpty()) {
            throw BAD_VALUE.because("min %s and max %s must have the same fields", min, max);
        }
        if (ValueOrder.ORDER.compare(min, max) >= 0) {
            throw FAILED_TO_PARSE.because("min %s must be below max %s", min, max);
        }
        return new Bounds(key, min, max);
    }

    private void checkZone(String zone) {
        if (services.catalog().shards().stream()
                .noneMatch(shard -> shard.zones().contains(zone))) {
            throw ZONE_NOT_FOUND.because(
                    "No shard belongs to zone '%s'; add one with sh.addShardToZone(shard, \"%s\")", zone, zone);
        }
    }

    /**
     * Checks a row of {@code config.tags} that is written by hand, as the command would.
     *
     * @param others all others of its collection there will be
     */
    public void check(BsonDocument row, List<BsonDocument> others) {
        String zone = row.getString("tag").getValue();
        Namespace namespace = Namespace.parse(row.getString("ns").getValue());
        Bounds bounds =
                bounds(new RangeRequest(namespace, row.getDocument("min"), row.getDocument("max"), Optional.of(zone)));
        checkZone(zone);
        ZoneGuard.checkIndexesAreZoned(services.catalog(), namespace);
        ColocationGroup.of(services.catalog(), namespace)
                .ifPresent(group -> group.checkZoneRange(namespace, bounds.min, bounds.max));
        checkOverlap(bounds, others);
    }

    private BsonDocument update(RangeRequest request) {
        Bounds bounds = bounds(request);
        List<BsonDocument> others = new ArrayList<>(zones.rows(request.namespace));
        Optional<BsonDocument> same = others.stream().filter(bounds::areOf).findFirst();
        if (request.zone.isEmpty()) {
            same.ifPresent(row ->
                    services.store().commit(List.of(new CatalogStore.Change.Delete(Zones.TAGS, row.get("_id")))));
            return new BsonDocument();
        }
        same.ifPresent(others::remove);
        checkZone(request.zone.get());
        ZoneGuard.checkIndexesAreZoned(services.catalog(), request.namespace);
        ColocationGroup.of(services.catalog(), request.namespace)
                .ifPresent(group -> group.checkZoneRange(request.namespace, bounds.min, bounds.max));
        checkOverlap(bounds, others);
        BsonValue id = same.map(row -> row.get("_id"))
                .orElseGet(() -> new BsonObjectId(services.ids().objectId()));
        services.store()
                .commit(List.of(new CatalogStore.Change.Put(
                        Zones.TAGS,
                        new BsonDocument("_id", id)
                                .append("ns", new BsonString(request.namespace.toString()))
                                .append("min", bounds.min)
                                .append("max", bounds.max)
                                .append("tag", new BsonString(request.zone.get())))));
        onChange.run();
        return new BsonDocument();
    }

    private static BsonDocument complete(ShardKey key, BsonDocument bound) {
        bound.forEach((field, value) -> {
            int place = key.fields().indexOf(field);
            if (place >= 0 && key.isHashed(place) && !HASHES.contains(value.getBsonType())) {
                throw INVALID_OPTIONS.because(
                        "Field '%s' is hashed: its bound must be a NumberLong, MinKey or MaxKey, not %s", field, bound);
            }
        });
        try {
            return key.bounds().complete(bound);
        } catch (CommandException e) {
            // Its fields are right, so a value is wrong: a hashed field has its hashes' bounds.
            boolean named =
                    key.fields().subList(0, Math.min(key.size(), bound.size())).equals(List.copyOf(bound.keySet()));
            throw (named ? INVALID_OPTIONS : SHARD_KEY_NOT_FOUND).because("%s", e.getMessage());
        }
    }

    private static void checkOverlap(Bounds bounds, List<BsonDocument> others) {
        for (BsonDocument row : others) {
            if (overlap(bounds, row)) {
                throw RANGE_OVERLAP_CONFLICT.because(
                        "The range from %s to %s overlaps the range from %s to %s of zone '%s'",
                        bounds.min,
                        bounds.max,
                        row.getDocument("min"),
                        row.getDocument("max"),
                        row.getString("tag").getValue());
            }
        }
    }

    private static boolean overlap(Bounds bounds, BsonDocument row) {
        if (bounds.key.isEmpty()) {
            return ValueOrder.ORDER.compare(bounds.min, row.getDocument("max")) < 0
                    && ValueOrder.ORDER.compare(row.getDocument("min"), bounds.max) < 0;
        }
        ShardKey key = bounds.key.get();
        KeyRange mine =
                new KeyRange(key.bounds().encode(bounds.min), key.bounds().encode(bounds.max));
        return mine.overlaps(ZoneGuard.range(key, row));
    }
}
