package io.ostraka.sharding.config.zones;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.sampling.SampleBatch;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.erasure.SampleExpiry;
import io.ostraka.sharding.balancer.Zone;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.catalog.ZoneDepartures;
import io.ostraka.sharding.catalog.ZoneGuard;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.hosts.HostsState;
import io.ostraka.sharding.hosts.MisplacedCopies;
import io.ostraka.sharding.state.RangeDeletionTask;
import io.ostraka.sharding.state.StateCollection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Lists the data that is outside its zone, by collection, zone and shard. Its {@code kind} is {@code chunks}, {@code orphans},
 * {@code history}, {@code samples}, {@code globalIndex} or {@code tenant}. Other data on a dedicated shard has no zone. A copy of a whole
 * shard on a host outside its zone has the kind {@code member} or {@code keptData}, and no collection.
 */
@NullMarked
public record ZoneViolations(ConfigServices services, Function<Operation, HostsState> hosts) {
    static final long SHARD_TIMEOUT_MILLIS = 2_000;

    public Command<?> command() {
        return CommandSpec.internal(ShardingSpecs.ZONE_VIOLATIONS_ON_CONFIG, CommandRequirements.Kind.READ, Fields::own)
                .handle((_, operation) -> list(operation));
    }

    private BsonDocument list(Operation operation) {
        ClusterCatalog catalog = services.catalog();
        Map<ShardId, ShardRow> shards =
                catalog.shards().stream().collect(Collectors.toMap(ShardRow::id, shard -> shard));
        Set<BsonDocument> found = new LinkedHashSet<>();
        Map<UUID, CollectionRow> collections = new HashMap<>();
        for (CollectionRow collection : catalog.collections(Optional.empty())) {
            collections.put(collection.uuid(), collection);
            List<Zone> zones = ZoneGuard.zonesOf(catalog, collection);
            for (ChunkRow chunk : catalog.chunks(collection.namespace())) {
                Optional.ofNullable(shards.get(chunk.shard()))
                        .ifPresent(shard -> add(found, "chunks", collection, zones, chunk.range(), shard));
            }
            collection.declaredIndexes().stream()
                    .filter(index -> index.zone().isEmpty() && ZoneGuard.isZoned(catalog, collection.namespace()))
                    .forEach(index -> found.add(
                            violation("globalIndex", collection.namespace().toString())
                                    .append("index", new BsonString(index.name()))));
        }
        Set<String> sampled = new TreeSet<>();
        services.store().scan(SampleExpiry.SAMPLES.collection(), sample -> {
            if (sample.find(SampleBatch.REDACTED) == null && sample.get("ns") instanceof BsonString name) {
                sampled.add(name.getValue());
            }
        });
        sampled.stream()
                .filter(name -> ZoneGuard.isZoned(catalog, Namespace.parse(name)))
                .forEach(name -> found.add(violation("samples", name)));
        Set<ShardId> missing = new TreeSet<>();
        for (ShardRow shard : catalog.shards()) {
            try {
                for (RangeDeletionTask task : rangeDeletions(shard.id(), operation)) {
                    Optional.ofNullable(collections.get(task.collection()))
                            .ifPresent(collection -> add(
                                    found,
                                    "orphans",
                                    collection,
                                    ZoneGuard.zonesOf(catalog, collection),
                                    task.range(),
                                    shard));
                }
            } catch (CommandException unreachable) {
                operation.checkAlive();
                missing.add(shard.id());
            }
        }
        found.addAll(new UnmovedTenantData(services, missing, operation).find());
        Map<String, Set<String>> ofRemovedShards = new HashMap<>();
        for (BsonDocument departure : services.store().find(ZoneDepartures.COLLECTION, new BsonDocument())) {
            BsonDocument id = departure.getDocument("_id");
            ShardRow shard = shards.get(new ShardId(id.getString("shard").getValue()));
            String zone = id.getString("zone").getValue();
            if (shard == null) {
                ofRemovedShards
                        .computeIfAbsent(id.getString("shard").getValue(), _ -> new TreeSet<>())
                        .add(zone);
            } else if (!shard.mayKeepHistory(zone)) {
                found.add(violation("history", id.getString("ns").getValue())
                        .append("zone", id.get("zone"))
                        .append("shard", id.get("shard"))
                        .append("leftAt", departure.get("leftAt")));
            }
        }
        MisplacedCopies copies = new MisplacedCopies(hosts.apply(operation), ofRemovedShards);
        copies.violations().forEach(violation -> found.add(violation.toBsonDocument()));
        return new BsonDocument("violations", new BsonArray(List.copyOf(found)))
                .append(
                        "missingHosts",
                        new BsonArray(copies.missingHosts().stream()
                                .map(BsonString::new)
                                .toList()))
                .append(
                        "missingShards",
                        new BsonArray(missing.stream()
                                .map(shard -> new BsonString(shard.name()))
                                .toList()));
    }

    private static void add(
            Set<BsonDocument> found,
            String kind,
            CollectionRow collection,
            List<Zone> zones,
            KeyRange range,
            ShardRow shard) {
        BsonString name = new BsonString(shard.id().name());
        String namespace = collection.namespace().toString();
        List<Zone> overlapping =
                zones.stream().filter(zone -> zone.range().overlaps(range)).toList();
        overlapping.stream()
                .filter(zone -> !shard.mayHold(List.of(zone.name())))
                .forEach(zone -> found.add(violation(kind, namespace)
                        .append("zone", new BsonString(zone.name()))
                        .append("shard", name)));
        if (!shard.mayHold(List.of()) && !ZoneGuard.covers(overlapping, range)) {
            found.add(violation(kind, namespace).append("shard", name));
        }
    }

    static BsonDocument violation(String kind, String namespace) {
        return new BsonDocument("kind", new BsonString(kind)).append("ns", new BsonString(namespace));
    }

    private List<RangeDeletionTask> rangeDeletions(ShardId shard, Operation operation) {
        Namespace tasks = StateCollection.RANGE_DELETIONS.namespace();
        BsonDocument find = new Document("find", tasks.collection())
                .append("batchSize", Integer.MAX_VALUE)
                .append("$db", tasks.database())
                .toBsonDocument();
        BsonDocument cursor = services.shards()
                .call(shard, find, operation.deadline().atMost(SHARD_TIMEOUT_MILLIS))
                .getDocument("cursor");
        if (cursor.getNumber("id").longValue() != 0) {
            throw ErrorCode.BSON_OBJECT_TOO_LARGE.because("Shard '%s' has too many range deletions to list", shard);
        }
        return cursor.getArray("firstBatch").stream()
                .map(task -> RangeDeletionTask.parse(task.asDocument()))
                .toList();
    }
}
