package io.ostraka.router.command;

import static io.ostraka.core.error.ErrorCode.IDL_UNKNOWN_FIELD;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.ListingMemory;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.OpenOnShards;
import io.ostraka.router.routing.DatabaseContents;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * {@code $listClusterCatalog}: the collections of a database, or of all if asked on {@code admin}, with where they are.
 *
 * <pre>
 * { $listClusterCatalog: { shards: b?, tracked: b?, balancingConfiguration: b? } }
 * →  { ns, db, type, options, info, idIndex?, sharded, shardKey?, tracked?, shards?, balancingEnabled?,
 *      balancingEnabledReason?, autoMergingEnabled?, chunkSize? }
 * </pre>
 */
final class ClusterListing {
    private static final double MEGABYTE = 1 << 20;
    private static final RawDocument LIST =
            new RawBuilder().put("listCollections", 1).build();

    /** What a client wants to see beside what is always shown. */
    private record Shown(boolean shards, boolean tracked, boolean balancing) {
        static Shown of(BsonValue spec) {
            if (!spec.isDocument()) {
                throw TYPE_MISMATCH.because(
                        "The $listClusterCatalog stage specification must be an object, as in {shards: true}");
            }
            spec.asDocument().forEach((name, value) -> {
                if (!List.of("shards", "tracked", "balancingConfiguration").contains(name)) {
                    throw IDL_UNKNOWN_FIELD.because("BSON field '$listClusterCatalog.%s' is an unknown field.", name);
                }
                if (!value.isBoolean()) {
                    throw TYPE_MISMATCH.because(
                            "BSON field '$listClusterCatalog.%s' is the wrong type, expected type 'bool'", name);
                }
            });
            return new Shown(is(spec, "shards"), is(spec, "tracked"), is(spec, "balancingConfiguration"));
        }

        private static boolean is(BsonValue spec, String name) {
            return BsonBoolean.TRUE.equals(spec.asDocument().get(name));
        }
    }

    private final ClusterServices services;
    private final ListedCollections listed;

    ClusterListing(ClusterServices services, OpenOnShards opener) {
        this.services = services;
        this.listed = new ListedCollections(opener, services);
    }

    List<RawDocument> rows(BsonValue spec, String database, Operation operation) {
        Shown shown = Shown.of(spec);
        Map<String, BsonDocument> tracked = new HashMap<>();
        services.ofConfig("collections", operation)
                .forEach(row -> tracked.put(row.getString("_id").getValue(), row));
        List<String> databases = database.equals("admin")
                ? services.ofConfig("databases", operation).stream()
                        .map(row -> row.getString("_id").getValue())
                        .sorted()
                        .toList()
                : List.of(database);
        double chunkSize = shown.balancing ? chunkSize(operation) : 0;
        List<RawDocument> rows = new ArrayList<>();
        try (ListingMemory memory = new ListingMemory()) {
            for (String name : databases) {
                Optional<DatabaseContents> contents = services.cache().contents(name, operation);
                if (contents.isEmpty()) {
                    continue;
                }
                for (RawDocument row : listed.list(name, contents.get(), LIST, RawDocument.EMPTY, operation)) {
                    Namespace namespace = new Namespace(name, row.find("name").string());
                    Optional<BsonDocument> placed = Optional.ofNullable(tracked.get(namespace.toString()));
                    BsonDocument out = general(namespace, row.toBson(), placed);
                    if (shown.shards) {
                        out.append("shards", shards(namespace, contents.get(), placed, operation));
                    }
                    if (shown.tracked) {
                        out.append("tracked", BsonBoolean.valueOf(placed.isPresent()));
                    }
                    if (shown.balancing) {
                        placed.filter(ClusterListing::isSharded)
                                .ifPresent(found -> out.putAll(balancing(found, chunkSize)));
                    }
                    rows.add(memory.hold(RawDocument.of(out)));
                }
            }
        }
        return rows;
    }

    /** In megabytes, as it is now. */
    private double chunkSize(Operation operation) {
        List<ShardId> unusedAsked = services.shards().all(operation);
        return services.shards().chunkBytes() / MEGABYTE;
    }

    private static boolean isSharded(BsonDocument row) {
        return !is(row, "unsplittable", false);
    }

    private static boolean is(BsonDocument row, String name, boolean otherwise) {
        return row.getBoolean(name, BsonBoolean.valueOf(otherwise)).getValue();
    }

    private static BsonDocument general(Namespace namespace, BsonDocument listed, Optional<BsonDocument> placed) {
        BsonDocument row = new BsonDocument("ns", new BsonString(namespace.toString()))
                .append("db", new BsonString(namespace.database()));
        for (String field : List.of("type", "options", "info", "idIndex")) {
            if (listed.containsKey(field)) {
                row.append(field, listed.get(field));
            }
        }
        Optional<BsonDocument> sharded = placed.filter(ClusterListing::isSharded);
        row.append("sharded", BsonBoolean.valueOf(sharded.isPresent()));
        sharded.ifPresent(found -> row.append("shardKey", found.get("key")));
        return row;
    }

    private BsonArray shards(
            Namespace namespace, DatabaseContents contents, Optional<BsonDocument> placed, Operation operation) {
        Set<ShardId> shards = placed.isPresent()
                ? services.cache().latest(namespace, operation).shards()
                : Set.of(contents.database().primary());
        return new BsonArray(shards.stream()
                .sorted()
                .map(shard -> new BsonString(shard.name()))
                .toList());
    }

    private static BsonDocument balancing(BsonDocument row, double chunkSize) {
        boolean balances = !is(row, "noBalance", false);
        boolean migrates = is(row, "allowMigrations", true);
        double own = row.isNumber("maxChunkSizeBytes")
                ? row.getNumber("maxChunkSizeBytes").doubleValue() / MEGABYTE
                : 0;
        return new BsonDocument("balancingEnabled", BsonBoolean.valueOf(balances && migrates))
                .append(
                        "balancingEnabledReason",
                        new BsonDocument("enableBalancing", BsonBoolean.valueOf(balances))
                                .append("allowMigrations", BsonBoolean.valueOf(migrates)))
                .append("autoMergingEnabled", BsonBoolean.valueOf(is(row, "enableAutoMerge", true)))
                .append("chunkSize", new BsonDouble(own > 0 ? own : chunkSize));
    }
}
