package io.ostraka.sharding.config.consistency;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.request.cluster.CatalogRequests.CheckMetadataRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.time.Timeouts;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.zones.Zones;
import io.ostraka.sharding.consistency.Inconsistency;
import io.ostraka.sharding.consistency.LocalCollection;
import io.ostraka.sharding.consistency.MetadataCheck;
import io.ostraka.sharding.ddl.Coordinator;
import io.ostraka.sharding.ddl.ReshardCollection;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.MembershipRequests.LocalCatalogRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBinarySubType;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * Checks that a database's catalog is consistent and matches its shards.
 *
 * <pre>
 * { _configsvrCheckMetadata: "db", collection: name?, checkIndexes: b?, lockMillis: n? }  →  { inconsistencies: [{type, description, details} ...] }
 * </pre>
 *
 * No collection of the database is changed meanwhile. What is being moved may look wrong for a moment, so only what looks wrong
 * twice is; collections that are being resharded or moved as a whole are left out.
 */
public final class CheckMetadataCommand {

    /** Between two looks: longer than shards mostly take to learn of a move's end. */
    private static final long PAUSE_NANOS = 200_000_000;
    /** Reported at the most: they must fit one reply. */
    private static final int REPORTED = 5_000;

    private final ConfigServices services;

    public CheckMetadataCommand(ConfigServices services) {
        this.services = services;
    }

    public static Command<?> of(ConfigServices services) {
        return CommandSpec.internal(
                        CheckMetadataRequest.NAME, CommandRequirements.Kind.READ, CheckMetadataRequest::parse)
                .handle(new CheckMetadataCommand(services)::run);
    }

    /** How many collections of a database have not the same indexes on all shards that own some of them. */
    long inconsistentIndexes(String database, Operation operation) {
        CheckMetadataRequest request = new CheckMetadataRequest(database, true, Optional.empty(), Optional.empty());
        Supplier<List<BsonDocument>> check = () -> MetadataCheck.ofShards(
                gather(request, false, operation),
                namespace -> services.catalog()
                        .table(namespace)
                        .map(RoutingTable::shards)
                        .orElse(Set.of()));
        return found(request, check, operation).stream()
                .filter(Inconsistency.INCONSISTENT_INDEX::is)
                .map(wrong -> wrong.getDocument("details").get("namespace"))
                .distinct()
                .count();
    }

    private List<BsonDocument> found(
            CheckMetadataRequest request, Supplier<List<BsonDocument>> check, Operation operation) {
        Duration timeout = request.lockMillis().map(Duration::ofMillis).orElse(Timeouts.LOCK.duration());
        try (var _ = services.locks().acquire(LockRequest.metadataCheck(request.database()), operation, timeout)) {
            return look(check, operation);
        }
    }

    private BsonDocument run(CheckMetadataRequest request, Operation operation) {
        List<BsonDocument> wrong = found(
                request, () -> MetadataCheck.of(gather(request, true, operation), request.checkIndexes()), operation);
        return new BsonDocument("inconsistencies", new BsonArray(wrong.subList(0, Math.min(REPORTED, wrong.size()))));
    }

    private List<BsonDocument> look(Supplier<List<BsonDocument>> check, Operation operation) {
        List<BsonDocument> first = check.get();
        if (first.isEmpty()) {
            return first;
        }
        operation.sleep(Duration.ofNanos(PAUSE_NANOS));
        List<BsonDocument> second = check.get();
        return second.stream().filter(first::contains).toList();
    }

    private MetadataCheck.Found gather(CheckMetadataRequest request, boolean withRanges, Operation operation) {
        List<LocalCollection> local = new ArrayList<>();
        for (ShardRow shard : services.catalog().shards()) {
            BsonDocument reply = services.shards()
                    .call(shard.id(), new LocalCatalogRequest(request.database()).toBson(), operation.deadline());
            local.addAll(LocalCollection.parseReply(shard.id(), reply));
        }
        List<BsonDocument> collections = new ArrayList<>();
        Set<String> left = new HashSet<>();
        for (BsonDocument row : services.store().find(ClusterCatalog.COLLECTIONS, new BsonDocument())) {
            Namespace namespace = Namespace.parse(row.getString("_id").getValue());
            Optional<String> resharding = services.store()
                    .get(ClusterCatalog.COORDINATORS, Coordinator.id(ReshardCollection.TYPE, namespace.toString()))
                    .map(stored -> ReshardCollection.of(stored).publicState());
            if (resharding.map(state -> !state.equals("retaining")).orElse(row.containsKey("reshardingFields"))) {
                left.add(namespace.toString());
            } else if (isWanted(request, namespace)) {
                collections.add(row);
            }
        }
        local.removeIf(each -> left.contains(each.namespace().toString()) || !isWanted(request, each.namespace()));
        Map<UUID, List<RawDocument>> chunks = new HashMap<>();
        Map<String, List<BsonDocument>> zones = new HashMap<>();
        if (withRanges && !collections.isEmpty()) {
            for (BsonDocument row : collections) {
                chunks.put(row.getBinary("uuid").asUuid(), new ArrayList<>());
                zones.put(row.getString("_id").getValue(), new ArrayList<>());
            }
            services.store().scan(ClusterCatalog.CHUNKS, chunk -> {
                if (chunk.get("uuid") instanceof BsonBinary uuid
                        && uuid.getType() == BsonBinarySubType.UUID_STANDARD.getValue()
                        && chunks.containsKey(uuid.asUuid())) {
                    chunks.get(uuid.asUuid()).add(chunk);
                }
            });
            services.store().scan(Zones.TAGS, zone -> {
                if (zone.get("ns") instanceof BsonString name && zones.containsKey(name.getValue())) {
                    zones.get(name.getValue()).add(zone.toBson());
                }
            });
        }
        return new MetadataCheck.Found(
                services.catalog().database(request.database()).map(DatabaseRow::primary),
                collections,
                chunks,
                zones,
                local);
    }

    private static boolean isWanted(CheckMetadataRequest request, Namespace namespace) {
        return namespace.database().equals(request.database())
                && request.collection().map(namespace.collection()::equals).orElse(true);
    }
}
