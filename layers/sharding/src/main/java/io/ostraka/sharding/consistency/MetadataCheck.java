package io.ostraka.sharding.consistency;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.HashVersion;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Compares one database's part of the catalog with itself, and with what the shards have. */
public final class MetadataCheck {
    /**
     * What is compared.
     *
     * @param primary of the database; empty if there is no such database
     * @param collections its rows of {@code config.collections}
     * @param chunks rows of {@code config.chunks} by the collection's UUID; not decoded, because there can be a million
     * @param zones rows of {@code config.tags} by namespace
     * @param local its collections on all shards
     */
    public record Found(
            Optional<ShardId> primary,
            List<BsonDocument> collections,
            Map<UUID, List<RawDocument>> chunks,
            Map<String, List<BsonDocument>> zones,
            List<LocalCollection> local) {}

    private final Found found;
    private final boolean indexes;
    private final Map<String, List<LocalCollection>> localByName;
    private final List<BsonDocument> wrong = new ArrayList<>();

    private MetadataCheck(Found found, boolean indexes) {
        this.found = found;
        this.indexes = indexes;
        localByName = by(found.local, local -> local.namespace().toString());
    }

    /**
     * Everything that is wrong, as {@code {type, description, details}}.
     *
     * @param indexes whether indexes are compared too
     */
    public static List<BsonDocument> of(Found found, boolean indexes) {
        MetadataCheck check = new MetadataCheck(found, indexes);
        found.collections.forEach(check::collection);
        check.misplaced();
        return check.wrong;
    }

    /** Returns only what is wrong on the shards, given the owners of each collection. It reads no chunks. */
    public static List<BsonDocument> ofShards(Found found, Function<Namespace, Set<ShardId>> owners) {
        MetadataCheck check = new MetadataCheck(found, true);
        found.collections.forEach(row -> check.shards(
                row,
                new TreeSet<>(owners.apply(Namespace.parse(row.getString("_id").getValue())))));
        return check.wrong;
    }

    private void add(Inconsistency what, BsonDocument details) {
        wrong.add(what.with(details));
    }

    private static BsonDocument details(BsonDocument row) {
        return new BsonDocument("namespace", row.get("_id")).append("uuid", row.get("uuid"));
    }

    private void collection(BsonDocument row) {
        ShardKey key = ShardKey.of(row.getDocument("key"))
                .withDefaults(row.getDocument("keyDefaults", new BsonDocument()))
                .withHashVersion(HashVersion.read(row));
        UUID uuid = row.getBinary("uuid").asUuid();
        List<RawDocument> chunks = found.chunks.getOrDefault(uuid, List.of());
        if (found.primary.isEmpty()) {
            add(Inconsistency.HIDDEN_SHARDED_COLLECTION, details(row));
        }
        boolean unsplittable = row.getBoolean("unsplittable", BsonBoolean.FALSE).getValue();
        if (unsplittable && !key.pattern().equals(new BsonDocument("_id", new BsonInt32(1)))) {
            add(Inconsistency.TRACKED_UNSHARDED_HAS_INVALID_KEY, details(row).append("shardKey", row.get("key")));
        }
        if (unsplittable && chunks.size() > 1) {
            add(
                    Inconsistency.TRACKED_UNSHARDED_HAS_MULTIPLE_CHUNKS,
                    details(row).append("numChunks", new BsonInt32(chunks.size())));
        }
        if (chunks.isEmpty()) {
            add(Inconsistency.MISSING_ROUTING_TABLE, details(row));
        } else {
            routing(row, key, chunks);
        }
        if (!unsplittable) {
            zones(row, key);
        }
        Set<ShardId> owners = new TreeSet<>();
        chunks.forEach(
                chunk -> owners.add(new ShardId(chunk.get("shard").asString().getValue())));
        shards(row, owners);
    }

    /** A range and the row it comes from. */
    private record Ranged(byte[] min, byte[] max, RawDocument stored) {
        BsonDocument row() {
            return stored.toBson();
        }

        static List<Ranged> sorted(List<Ranged> all) {
            return all.stream()
                    .sorted((one, other) -> Arrays.compareUnsigned(one.min, other.min))
                    .toList();
        }
    }

    private void routing(BsonDocument row, ShardKey key, List<RawDocument> chunks) {
        List<Ranged> ranges = new ArrayList<>();
        for (RawDocument stored : chunks) {
            BsonDocument chunk = stored.toBson();
            if (isBound(key, chunk.get("min")) && isBound(key, chunk.get("max"))) {
                ranges.add(new Ranged(
                        key.bounds().encode(chunk.getDocument("min")),
                        key.bounds().encode(chunk.getDocument("max")),
                        stored));
            } else {
                add(
                        Inconsistency.CORRUPTED_CHUNK_SHARD_KEY,
                        details(row).append("shardKey", row.get("key")).append("chunk", chunk));
            }
        }
        if (ranges.isEmpty()) {
            return;
        }
        List<Ranged> sorted = Ranged.sorted(ranges);
        if (!Arrays.equals(sorted.getFirst().min, key.lowest())) {
            add(
                    Inconsistency.ROUTING_TABLE_MISSING_MIN_KEY,
                    details(row).append("minKey", sorted.getFirst().row().get("min")));
        }
        Ranged highest = sorted.getFirst();
        for (Ranged next : sorted.subList(1, sorted.size())) {
            int order = Arrays.compareUnsigned(highest.max, next.min);
            if (order != 0) {
                add(
                        order < 0 ? Inconsistency.ROUTING_TABLE_RANGE_GAP : Inconsistency.ROUTING_TABLE_RANGE_OVERLAP,
                        details(row).append("chunk1", highest.row()).append("chunk2", next.row()));
            }
            if (Arrays.compareUnsigned(highest.max, next.max) < 0) {
                highest = next;
            }
        }
        if (!Arrays.equals(highest.max, key.highest())) {
            add(
                    Inconsistency.ROUTING_TABLE_MISSING_MAX_KEY,
                    details(row).append("maxKey", highest.row().get("max")));
        }
    }

    /** Whether a value is a bound with all fields of the key, in their order. */
    private static boolean isBound(ShardKey key, BsonValue bound) {
        return bound != null
                && bound.isDocument()
                && List.copyOf(bound.asDocument().keySet()).equals(key.fields());
    }

    /** Whether a value is a bound with the first fields of the key, as ranges of zones may have. */
    private static boolean isPrefix(ShardKey key, BsonValue bound) {
        if (bound == null || !bound.isDocument() || bound.asDocument().isEmpty()) {
            return false;
        }
        List<String> fields = List.copyOf(bound.asDocument().keySet());
        return fields.size() <= key.size() && fields.equals(key.fields().subList(0, fields.size()));
    }

    private void zones(BsonDocument row, ShardKey key) {
        List<Ranged> ranges = new ArrayList<>();
        for (BsonDocument zone : found.zones.getOrDefault(row.getString("_id").getValue(), List.of())) {
            if (isPrefix(key, zone.get("min")) && isPrefix(key, zone.get("max"))) {
                ranges.add(new Ranged(
                        key.bounds().encode(key.bounds().complete(zone.getDocument("min"))),
                        key.bounds().encode(key.bounds().complete(zone.getDocument("max"))),
                        RawDocument.of(zone)));
            } else {
                add(
                        Inconsistency.CORRUPTED_ZONE_SHARD_KEY,
                        details(row).append("shardKey", row.get("key")).append("zone", zone));
            }
        }
        List<Ranged> sorted = Ranged.sorted(ranges);
        for (int i = 1; i < sorted.size(); i++) {
            if (Arrays.compareUnsigned(sorted.get(i - 1).max, sorted.get(i).min) > 0) {
                add(
                        Inconsistency.ZONES_RANGE_OVERLAP,
                        details(row)
                                .append("zone1", sorted.get(i - 1).row())
                                .append("zone2", sorted.get(i).row()));
            }
        }
    }

    private List<LocalCollection> on(String namespace) {
        return localByName.getOrDefault(namespace, List.of());
    }

    private void shards(BsonDocument row, Set<ShardId> owners) {
        UUID uuid = row.getBinary("uuid").asUuid();
        boolean unsplittable = row.getBoolean("unsplittable", BsonBoolean.FALSE).getValue();
        List<LocalCollection> owning = new ArrayList<>();
        for (LocalCollection local : on(row.getString("_id").getValue())) {
            boolean owns = owners.remove(local.shard());
            if (!local.uuid().equals(uuid)) {
                // An empty one that is left from a change that was given up is in nobody's way.
                if (owns || local.documents() > 0) {
                    add(
                            Inconsistency.COLLECTION_UUID_MISMATCH,
                            onShard(row, local.shard()).append("localUUID", new BsonBinary(local.uuid())));
                }
                continue;
            }
            if (owns) {
                owning.add(local);
            }
            if (!unsplittable && !local.keyIndex()) {
                keyIndex(row, local, owns);
            }
        }
        owners.forEach(missing -> add(Inconsistency.MISSING_LOCAL_COLLECTION, onShard(row, missing)));
        options(row, owning);
        if (indexes) {
            indexes(row, owning);
        }
    }

    private void keyIndex(BsonDocument row, LocalCollection local, boolean owns) {
        BsonDocument details = onShard(row, local.shard()).append("shardKey", row.get("key"));
        if (owns) {
            add(Inconsistency.MISSING_SHARD_KEY_INDEX, details);
        }
        if (local.cleaning()) {
            add(Inconsistency.RANGE_DELETION_MISSING_SHARD_KEY_INDEX, details);
        }
    }

    private static BsonDocument onShard(BsonDocument row, ShardId shard) {
        return details(row).append("shard", new BsonString(shard.name()));
    }

    private static BsonArray names(List<LocalCollection> collections) {
        return new BsonArray(collections.stream()
                .map(local -> new BsonString(local.shard().name()))
                .toList());
    }

    /** Shards by what they have, in the order of shards. */
    private static <T> Map<T, List<LocalCollection>> by(List<LocalCollection> all, Function<LocalCollection, T> what) {
        return all.stream().collect(Collectors.groupingBy(what, LinkedHashMap::new, Collectors.toList()));
    }

    private void options(BsonDocument row, List<LocalCollection> owning) {
        Map<BsonDocument, List<LocalCollection>> kinds = by(owning, LocalCollection::options);
        if (kinds.size() > 1) {
            BsonArray each = new BsonArray();
            kinds.forEach((options, shards) ->
                    each.add(new BsonDocument("options", options).append("shards", names(shards))));
            add(Inconsistency.COLLECTION_OPTIONS_MISMATCH, details(row).append("options", each));
        }
    }

    private void indexes(BsonDocument row, List<LocalCollection> owning) {
        Set<String> names = new TreeSet<>();
        owning.forEach(local -> local.indexes()
                .forEach(index -> names.add(index.getString("name").getValue())));
        for (String name : names) {
            Map<Optional<BsonDocument>, List<LocalCollection>> kinds = by(
                    owning,
                    local -> local.indexes().stream()
                            .filter(index -> index.getString("name").getValue().equals(name))
                            .findFirst());
            if (kinds.size() > 1) {
                BsonArray each = new BsonArray();
                kinds.forEach((index, shards) -> index.ifPresent(
                        spec -> each.add(new BsonDocument("index", spec).append("shards", names(shards)))));
                add(
                        Inconsistency.INCONSISTENT_INDEX,
                        details(row)
                                .append(
                                        "info",
                                        new BsonDocument("indexName", new BsonString(name))
                                                .append(
                                                        "missingFromShards",
                                                        names(kinds.getOrDefault(Optional.empty(), List.of())))
                                                .append("inconsistentProperties", each)));
            }
        }
    }

    private void misplaced() {
        Set<String> tracked = found.collections.stream()
                .map(row -> row.getString("_id").getValue())
                .collect(Collectors.toSet());
        for (LocalCollection local : found.local) {
            boolean isHome = found.primary.equals(Optional.of(local.shard()));
            if (!isHome && !tracked.contains(local.namespace().toString()) && local.documents() > 0) {
                add(
                        Inconsistency.MISPLACED_COLLECTION,
                        new BsonDocument(
                                        "namespace",
                                        new BsonString(local.namespace().toString()))
                                .append("shard", new BsonString(local.shard().name()))
                                .append("localUUID", new BsonBinary(local.uuid()))
                                .append("numDocs", new BsonInt64(local.documents())));
            }
        }
    }
}
