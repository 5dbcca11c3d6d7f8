package io.ostraka.sharding.config.zones;

import io.ostraka.command.admin.ClusterRules;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.TenantFields;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.MovedTenant;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.catalog.RetainedLayout;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.catalog.ZoneGuard;
import io.ostraka.sharding.config.services.ConfigServices;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Gives a tenant's ranges in all collections of a database to a zone, in one commit. The balancer then moves the data.
 *
 * <pre>
 * { moveTenant: db, tenant, toZone | toShard, skip: [collection ...]?, prefixes: [{field: value ...} ...]? }
 *     →  { zone, ranges: [{ns, min, max} ...] }
 * { releaseTenant: db, tenant }  →  { }
 * </pre>
 */
@NullMarked
public record TenantCommands(ConfigServices services, Zones zones, TenantRulesService rules, Runnable onChange) {
    private record Move(
            Tenant tenant,
            Optional<String> zone,
            Optional<ShardId> shard,
            Set<String> skipped,
            List<BsonDocument> prefixes) {
        static Move parse(Fields fields) {
            Move move = new Move(
                    tenantOf(fields),
                    fields.string("toZone"),
                    fields.string("toShard").map(ShardId::new),
                    fields.array("skip").stream()
                            .map(name -> name.asString().getValue())
                            .collect(Collectors.toSet()),
                    fields.documents("prefixes").orElse(List.of()).stream()
                            .map(RawDocument::toBson)
                            .toList());
            if (move.zone.isPresent() == move.shard.isPresent()) {
                throw ErrorCode.INVALID_OPTIONS.because("moveTenant needs either toZone or toShard");
            }
            return move;
        }

        String zoneName() {
            return zone.orElseGet(() -> "tenant-" + shard.orElseThrow().name());
        }
    }

    private static Tenant tenantOf(Fields fields) {
        Namespace.checkDatabase(fields.ownString());
        return Tenant.require(fields.ownString(), fields.requiredValue("tenant"));
    }

    public List<Command<?>> all() {
        return List.of(
                ShardingSpecs.MOVE_TENANT.forwarded().withParser(Move::parse).handle(this::move),
                ShardingSpecs.RELEASE_TENANT
                        .forwarded()
                        .withParser(TenantCommands::tenantOf)
                        .handle((tenant, operation) ->
                                published(services.withShardsLocked(operation, () -> release(tenant)))));
    }

    static TenantFields tenantFields(ConfigServices services) {
        return services.store()
                .get(ClusterCatalog.SETTINGS, new BsonString(ClusterRules.ID))
                .map(ClusterRules::of)
                .orElse(ClusterRules.NONE)
                .tenants();
    }

    private BsonDocument move(Move move, Operation operation) {
        String field = tenantFields(services).require(move.tenant.database());
        List<TenantRanges.Found> found = new TenantRanges(
                        services, move.tenant, field, rangesOf(move.tenant), operation)
                .find(move.skipped, move.prefixes);
        return published(services.withShardsLocked(
                operation, () -> services.catalog().betweenDatabaseCreations(() -> assign(move, found))));
    }

    private BsonDocument published(BsonDocument reply) {
        rules.publish();
        return reply;
    }

    private List<BsonDocument> rangesOf(Tenant tenant) {
        return services.store().find(Zones.TAGS, new BsonDocument()).stream()
                .filter(row -> isOf(row, tenant))
                .toList();
    }

    private BsonDocument assign(Move move, List<TenantRanges.Found> found) {
        BsonValue tenant = move.tenant.value();
        String zone = move.zoneName();
        List<CatalogStore.Change> changes = new ArrayList<>();
        List<BsonDocument> ranges = new ArrayList<>();
        // A skipped collection keeps its ranges, unless it shares them with a colocated one that moves.
        Set<String> kept = new HashSet<>(move.skipped);
        found.forEach(each -> kept.remove(each.collection().namespace().collection()));
        Map<Namespace, TenantZones> edits = released(move.tenant, kept, changes);
        for (TenantRanges.Found each : found) {
            CollectionRow collection = each.collection();
            if (services.catalog()
                    .collection(collection.namespace())
                    .filter(now -> now.generation().equals(collection.generation()))
                    .isEmpty()) {
                throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "'%s' changed during moveTenant. Retry it.", collection.namespace());
            }
            if (move.zone.isPresent()) {
                ZoneGuard.checkIndexesAreZoned(services.catalog(), collection.namespace());
            }
            TenantZones edit = edits.computeIfAbsent(collection.namespace(), _ -> edit(collection));
            each.ranges().forEach(range -> edit.assign(tenant, range.min(), range.max(), zone));
            ranges.addAll(edit.rangesOf(tenant));
        }
        edits.values().forEach(edit -> changes.addAll(edit.changes()));
        Map<ShardId, ShardRow> shards = shardsWithout(move.tenant);
        if (move.shard.isPresent()) {
            ShardRow shard = Objects.requireNonNull(
                    shards.get(services.catalog().shard(move.shard.get()).id()));
            checkDedication(shard, zone, ranges, shards.values());
            shards.put(shard.id(), shard.dedicatedTo(move.tenant, zone));
        } else if (shards.values().stream()
                .noneMatch(shard -> shard.takes(Optional.of(zone)) && !shard.isDedicated())) {
            throw ErrorCode.ZONE_NOT_FOUND.because(
                    "No available shard belongs to zone '%s'; add one with sh.addShardToZone", zone);
        }
        if (DataFormat.TENANT_ZONES.isAllowedIn(services.store().formatVersion())) {
            changes.add(MovedTenant.put(move.tenant, zone, move.skipped));
        }
        commit("moveTenant", move.tenant, kept, changes, shards.values());
        return new BsonDocument("zone", new BsonString(zone))
                .append(
                        "ranges",
                        new BsonArray(ranges.stream()
                                .map(row -> new BsonDocument("ns", row.get("ns"))
                                        .append("min", row.get("min"))
                                        .append("max", row.get("max")))
                                .toList()));
    }

    private BsonDocument release(Tenant tenant) {
        List<CatalogStore.Change> changes = new ArrayList<>(MovedTenant.delete(services.store(), tenant::equals));
        Map<ShardId, ShardRow> shards = shardsWithout(tenant);
        for (TenantZones edit : released(tenant, Set.of(), changes).values()) {
            changes.addAll(edit.changes());
            for (BsonDocument row : edit.rows()) {
                String zone = row.getString("tag").getValue();
                if (shards.values().stream().noneMatch(shard -> shard.takes(Optional.of(zone)))) {
                    throw ErrorCode.ZONE_NOT_FOUND.because(
                            "Cannot release the tenant: zone '%s' of '%s' would have no shard. Add one with sh.addShardToZone.",
                            zone, row.getString("ns").getValue());
                }
            }
        }
        commit("releaseTenant", tenant, Set.of(), changes, shards.values());
        return new BsonDocument();
    }

    /** Releases the tenant's ranges in memory, except in the kept collections. Ranges of collections that are no longer sharded are deleted. */
    private Map<Namespace, TenantZones> released(Tenant tenant, Set<String> kept, List<CatalogStore.Change> changes) {
        Map<Namespace, TenantZones> edits = new LinkedHashMap<>();
        for (BsonDocument row : rangesOf(tenant)) {
            if (!isIn(kept, row)) {
                services.catalog()
                        .collection(Namespace.parse(row.getString("ns").getValue()))
                        .filter(collection -> !collection.isUnsplittable())
                        .ifPresentOrElse(
                                collection -> edits.computeIfAbsent(collection.namespace(), _ -> edit(collection))
                                        .release(tenant.value()),
                                () -> changes.add(new CatalogStore.Change.Delete(Zones.TAGS, row.get("_id"))));
            }
        }
        return edits;
    }

    private static boolean isIn(Set<String> collections, BsonDocument row) {
        return collections.contains(
                Namespace.parse(row.getString("ns").getValue()).collection());
    }

    private TenantZones edit(CollectionRow collection) {
        RetainedLayout.reject(collection, "change a tenant's zone in");
        if (Reshardings.isMarked(collection)) {
            throw ErrorCode.RESHARD_COLLECTION_IN_PROGRESS.because(
                    "Cannot change a tenant's zone while '%s' is being resharded, which replaces its ranges. Retry it afterwards.",
                    collection.namespace());
        }
        return new TenantZones(
                collection.namespace(), collection.key(), zones.rows(collection.namespace()), services.ids()::objectId);
    }

    /** Returns all shards, as they are once none is dedicated to the tenant. */
    private Map<ShardId, ShardRow> shardsWithout(Tenant tenant) {
        Map<ShardId, ShardRow> shards = new LinkedHashMap<>();
        services.catalog()
                .shards()
                .forEach(shard -> shards.put(shard.id(), shard.isDedicatedTo(tenant) ? shard.released() : shard));
        return shards;
    }

    private void checkDedication(ShardRow shard, String zone, List<BsonDocument> ranges, Collection<ShardRow> all) {
        shard.checkNotDraining();
        shard.checkNotDedicated();
        List<ShardRow> others =
                all.stream().filter(other -> !other.id().equals(shard.id())).toList();
        List<String> obstacles = new ArrayList<>();
        if (others.stream().noneMatch(other -> other.takes(Optional.empty()))) {
            obstacles.add("no other shard can take the other tenants");
        }
        if (others.stream().anyMatch(other -> other.zones().contains(zone))) {
            obstacles.add("another shard belongs to its zone '" + zone + "'");
        }
        shard.zones().stream()
                .filter(own -> !own.equals(zone) && others.stream().noneMatch(other -> other.takes(Optional.of(own))))
                .filter(own -> !zones.rowsOf(own).isEmpty())
                .forEach(own -> obstacles.add("it is the only shard of zone '" + own + "', so add another"));
        ranges.stream()
                .filter(row -> row.containsKey(ZoneGuard.FORMER_ZONE))
                .map(row -> row.getString(ZoneGuard.FORMER_ZONE).getValue())
                .distinct()
                .filter(former -> !shard.mayHold(List.of(former)))
                .forEach(former ->
                        obstacles.add("the tenant's data belongs to zone '" + former + "', and the shard does not"));
        services.catalog().databases().stream()
                .filter(database -> database.primary().equals(shard.id()))
                .forEach(database ->
                        obstacles.add("it is the primary shard of '" + database.name() + "', so run movePrimary"));
        services.catalog().collections(Optional.empty()).stream()
                .filter(row -> row.isUnsplittable()
                        && services.catalog()
                                .table(row.namespace())
                                .filter(table -> table.chunksOf(shard.id()) > 0)
                                .isPresent())
                .forEach(row ->
                        obstacles.add("it holds the unsharded '" + row.namespace() + "', so run moveCollection"));
        if (!obstacles.isEmpty()) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot dedicate shard '%s' to the tenant: %s.", shard.id(), String.join("; ", obstacles));
        }
    }

    /** A resharding or updateZoneKeyRange can give a dedicated shard's zone ranges that do not record the tenant. */
    private void checkDedicatedZoneUnused(Tenant tenant, Set<String> kept, Collection<ShardRow> after) {
        List<String> ending = services.catalog().shards().stream()
                .filter(shard -> shard.isDedicatedTo(tenant))
                .flatMap(shard -> shard.dedicatedZone().stream())
                .filter(zone -> after.stream().noneMatch(shard -> shard.zones().contains(zone)))
                .toList();
        for (String zone : ending) {
            RetainedLayout.checkZoneUnused(services.store(), zone);
            for (BsonDocument row : zones.rowsOf(zone)) {
                if (isOf(row, tenant) && isIn(kept, row)) {
                    throw ErrorCode.ZONE_STILL_IN_USE.because(
                            "Cannot end the shard's dedication, because the skipped '%s' keeps the tenant in zone '%s'. Omit it from skip, or run releaseTenant first.",
                            row.getString("ns").getValue(), zone);
                }
                if (!isOf(row, tenant)) {
                    throw ErrorCode.ZONE_STILL_IN_USE.because(
                            "Cannot end the shard's dedication, because zone '%s' has a range of '%s' that moveTenant did not assign. Remove it with sh.removeRangeFromZone, or give it another zone.",
                            zone, row.getString("ns").getValue());
                }
            }
        }
    }

    private static boolean isOf(BsonDocument row, Tenant tenant) {
        return TenantZones.isOf(row, tenant.value())
                && row.getString("ns").getValue().startsWith(tenant.database() + ".");
    }

    private void commit(
            String what,
            Tenant tenant,
            Set<String> kept,
            List<CatalogStore.Change> changes,
            Collection<ShardRow> shards) {
        checkDedicatedZoneUnused(tenant, kept, shards);
        shards.stream()
                .filter(shard -> !shard.equals(services.catalog().shard(shard.id())))
                .forEach(shard -> changes.add(new CatalogStore.Change.Put(ClusterCatalog.SHARDS, shard.document())));
        changes.add(services.changelog().change(what, tenant.database(), tenant.toBson()));
        services.store().commit(changes);
        onChange.run();
    }
}
