package io.ostraka.sharding.config.zones;

import static io.ostraka.core.error.ErrorCode.CANNOT_CREATE_CHUNK_DISTRIBUTION;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.balancer.Zone;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.ChunkSplits;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.catalog.ZoneGuard;
import io.ostraka.sharding.ddl.Distribution;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The zones of collections, as {@code config.tags} holds them, and the splits they ask for. */
public final class Zones {
    public static final String TAGS = "tags";

    private static final Logger LOG = LoggerFactory.getLogger(Zones.class);

    private final CatalogStore store;
    private final ChunkSplits splits;

    public Zones(CatalogStore store, ChunkSplits splits) {
        this.store = store;
        this.splits = splits;
    }

    /** The rows of a collection, in no order. */
    public List<BsonDocument> rows(Namespace namespace) {
        return store.find(TAGS, new BsonDocument("ns", new BsonString(namespace.toString())));
    }

    /** Returns the rows of all collections by namespace, from one scan. */
    public Map<String, List<BsonDocument>> rowsByNamespace() {
        return store.find(TAGS, new BsonDocument()).stream()
                .filter(row -> row.isString("ns"))
                .collect(Collectors.groupingBy(row -> row.getString("ns").getValue()));
    }

    /** All rows of a zone, of whatever collection. */
    List<BsonDocument> rowsOf(String zone) {
        return store.find(TAGS, new BsonDocument("tag", new BsonString(zone)));
    }

    /**
     * Where ranges of keys must be.
     *
     * @param rows of {@code config.tags}
     * @param shards those that may have any; the ranges of a zone begin with each of its shards in turn
     * @throws CommandException 405 where a zone has no shard; 2 if the bounds are none of the key's
     */
    public static List<Distribution.Home> homes(ShardKey key, List<BsonDocument> rows, List<ShardRow> shards) {
        List<Distribution.Home> homes = new ArrayList<>();
        Map<String, Integer> turns = new HashMap<>();
        for (BsonDocument row : rows) {
            String name = row.getString("tag").getValue();
            List<ShardId> of = new ArrayList<>(shards.stream()
                    .filter(shard -> shard.takes(Optional.of(name)))
                    .map(ShardRow::id)
                    .toList());
            if (of.isEmpty()) {
                throw CANNOT_CREATE_CHUNK_DISTRIBUTION.because(
                        "No shard belongs to zone '%s'; add one with sh.addShardToZone", name);
            }
            Collections.rotate(of, -(turns.merge(name, 1, Integer::sum) - 1));
            homes.add(new Distribution.Home(
                    key.bounds().complete(row.getDocument("min")), key.bounds().complete(row.getDocument("max")), of));
        }
        return homes;
    }

    /** Groups the result of {@link #homes} for the same rows by zone. */
    public static List<List<Distribution.Home>> byZone(List<BsonDocument> rows, List<Distribution.Home> homes) {
        Map<String, List<Distribution.Home>> zones = new LinkedHashMap<>();
        for (int i = 0; i < rows.size(); i++) {
            zones.computeIfAbsent(rows.get(i).getString("tag").getValue(), _ -> new ArrayList<>())
                    .add(homes.get(i));
        }
        return List.copyOf(zones.values());
    }

    /** The zones of a collection. Rows people wrote by hand that do not fit the key are left out, and said in the log. */
    public List<Zone> of(CollectionRow collection) {
        return of(collection, rows(collection.namespace()));
    }

    /** Returns the zones of a collection from its rows. */
    public static List<Zone> of(CollectionRow collection, List<BsonDocument> rows) {
        List<Zone> zones = new ArrayList<>();
        for (BsonDocument row : rows) {
            try {
                zones.add(new Zone(
                        ZoneGuard.range(collection.key(), row),
                        row.getString("tag").getValue()));
            } catch (CommandException | IllegalStateException e) {
                if (collection.isUnsplittable()) {
                    continue; // The range is for its future shard key.
                }
                LogEvent.log(
                        LOG.atWarn(),
                        20_000_049,
                        "A zone range of {namespace} is ignored: {reason}",
                        collection.namespace(),
                        e.getMessage());
            }
        }
        return zones;
    }

    /** Where zones begin and end: chunks that meet there are not merged. */
    public Set<ByteBuffer> edges(CollectionRow collection) {
        Set<ByteBuffer> edges = new HashSet<>();
        for (Zone zone : of(collection)) {
            edges.add(ByteBuffer.wrap(zone.range().min()));
            edges.add(ByteBuffer.wrap(zone.range().max()));
        }
        return edges;
    }

    /** Splits chunks at the edges of zones, so that each chunk is in one zone or in none. */
    public void splitAtEdges(CollectionRow collection, RoutingTable table, List<BsonDocument> rows) {
        for (BsonDocument row : rows) {
            for (String edge : List.of("min", "max")) {
                try {
                    BsonDocument bound = collection.key().bounds().complete(row.getDocument(edge));
                    byte[] at = collection.key().bounds().encode(bound);
                    boolean isEdge = Arrays.equals(at, collection.key().highest())
                            || Arrays.equals(table.chunkOf(at).range().min(), at);
                    if (!isEdge) {
                        Optional<Generation> generation = Optional.of(collection.generation());
                        List<ChunkRow> unused = splits.split(collection.namespace(), generation, List.of(bound));
                    }
                } catch (CommandException e) {
                    LogEvent.log(
                            LOG.atWarn(),
                            20_000_048,
                            "A zone range of {namespace} is ignored: {reason}",
                            collection.namespace(),
                            e.getMessage());
                }
            }
        }
    }
}
