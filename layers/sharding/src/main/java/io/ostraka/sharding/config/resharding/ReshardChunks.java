package io.ostraka.sharding.config.resharding;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;
import static io.ostraka.core.error.ErrorCode.RANGE_OVERLAP_CONFLICT;
import static io.ostraka.core.error.ErrorCode.TOO_FEW_SPLIT_POINTS;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Timeouts;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.zones.Zones;
import io.ostraka.sharding.ddl.Distribution;
import io.ostraka.sharding.ddl.InitialChunks;
import io.ostraka.sharding.protocol.Replies.ReshardSampleReply;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardSampleRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * Chooses the initial chunks of a resharding operation and their shards, from the request and sampled keys.
 */
public final class ReshardChunks {
    /** Chunks where a client does not say how many, as MongoDB has it. */
    private static final int CHUNKS = 90;
    /** Keys looked at for one chunk where a client does not say how many. */
    private static final int SAMPLES_PER_CHUNK = 10;
    /** Keys looked at on one shard at the most. */
    private static final int SAMPLES_MAX = 50_000;

    /**
     * What a client says.
     *
     * @param chunks 0 where it does not say
     * @param zones {@code [{zone, min, max} ...]}; empty for a client that does not say
     * @param shards {@code [{shard, min?, max?} ...]}; none for any shard
     */
    public record Wanted(
            ShardKey key,
            long chunks,
            long samplesPerChunk,
            Optional<List<BsonDocument>> zones,
            List<BsonDocument> shards) {
        static Wanted of(Fields fields, ShardKey key) {
            long chunks = fields.wholeNumber("numInitialChunks", 0);
            if (fields.has("numInitialChunks") && chunks < 1) {
                throw BAD_VALUE.because("numInitialChunks must be at least 1, not %d", chunks);
            }
            Optional<List<BsonDocument>> zones =
                    fields.has("zones") ? Optional.of(documents(fields, "zones")) : Optional.empty();
            List<BsonDocument> shards = documents(fields, "shardDistribution");
            zones.ifPresent(given -> given.forEach(zone -> checkTypes(zone, "zone")));
            shards.forEach(shard -> checkTypes(shard, "shard"));
            long ranged = shards.stream()
                    .filter(shard -> shard.containsKey("min") && shard.containsKey("max"))
                    .count();
            if (shards.stream().anyMatch(shard -> shard.containsKey("min")) && ranged != shards.size()) {
                throw INVALID_OPTIONS.because("Specify min and max for all entries of shardDistribution, or for none");
            }
            // Fewer chunks keep the default sample size, or their sizes would be very uneven.
            long samples = chunks == 0
                    ? SAMPLES_PER_CHUNK
                    : Math.max(SAMPLES_PER_CHUNK, (long) CHUNKS * SAMPLES_PER_CHUNK / chunks);
            return new Wanted(key, chunks, fields.wholeNumber("numSamplesPerChunk", samples), zones, shards);
        }

        /** As many chunks as there are now, on all shards, with the zones there are. */
        public static Wanted of(ShardKey key) {
            return new Wanted(key, 0, SAMPLES_PER_CHUNK, Optional.empty(), List.of());
        }

        /** The same by another key. */
        Wanted by(ShardKey other) {
            return new Wanted(other, chunks, samplesPerChunk, zones, shards);
        }

        /** @throws org.bson.BsonInvalidOperationException which is a refusal while a request is read */
        private static void checkTypes(BsonDocument range, String name) {
            BsonString unused = range.getString(name);
            for (String bound : List.of("min", "max")) {
                if (name.equals("zone") || range.containsKey(bound)) {
                    BsonDocument unusedBound = range.getDocument(bound);
                }
            }
        }

        private static List<BsonDocument> documents(Fields fields, String name) {
            return fields.array(name).stream().map(BsonValue::asDocument).toList();
        }
    }

    private final ConfigServices services;
    private final CollectionRow row;
    private final Wanted wanted;
    private final List<ShardRow> shards;
    private final List<BsonDocument> zones;

    /** @throws io.ostraka.core.error.CommandException 2 if the collection has zones and the client does not say which it will have */
    public ReshardChunks(ConfigServices services, CollectionRow row, Wanted wanted) {
        this.services = services;
        this.row = row;
        this.wanted = wanted;
        shards = services.catalog().shards().stream()
                .filter(shard -> !shard.draining())
                .toList();
        List<BsonDocument> present = new Zones(services.store(), services.splits()).rows(row.namespace());
        boolean sameKey = row.key().pattern().equals(wanted.key.pattern());
        if (wanted.zones.isEmpty() && !present.isEmpty() && !sameKey) {
            throw BAD_VALUE.because(
                    "'%s' has zones. Specify their ranges for the new key in 'zones', or pass [] to remove them.",
                    row.namespace());
        }
        zones = wanted.zones
                .map(given -> given.stream().map(this::zoneRow).toList())
                .orElse(present);
        checkOverlap();
    }

    /** The rows of {@code config.tags} the collection will have. */
    List<BsonDocument> zoneRows() {
        return zones;
    }

    private BsonDocument zoneRow(BsonDocument given) {
        return new BsonDocument("_id", new BsonObjectId(services.ids().objectId()))
                .append("ns", new BsonString(row.namespace().toString()))
                .append("min", wanted.key.bounds().complete(given.getDocument("min")))
                .append("max", wanted.key.bounds().complete(given.getDocument("max")))
                .append("tag", given.getString("zone"));
    }

    private void checkOverlap() {
        for (int i = 0; i < zones.size(); i++) {
            KeyRange range = Zones.range(wanted.key, zones.get(i));
            for (BsonDocument other : zones.subList(0, i)) {
                if (range.overlaps(Zones.range(wanted.key, other))) {
                    throw RANGE_OVERLAP_CONFLICT.because(
                            "The range of zone '%s' from %s to %s overlaps that of zone '%s'",
                            zones.get(i).getString("tag").getValue(),
                            zones.get(i).getDocument("min"),
                            zones.get(i).getDocument("max"),
                            other.getString("tag").getValue());
                }
            }
        }
    }

    /**
     * The chunks.
     *
     * @throws io.ostraka.core.error.CommandException 4952606 if the client wants more than there are keys for; 405 where a zone has no shard; 70 for an unknown shard
     */
    List<ReshardPlan.Part> parts(Operation operation) {
        int chunks = (int) (wanted.chunks == 0 ? CHUNKS : Math.min(wanted.chunks, most()));
        List<Distribution.Sample> samples = wanted.key.isHashed(0) ? List.of() : samples(chunks, operation);
        List<ReshardPlan.Part> parts = Distribution.of(wanted.key, chunks, samples, homes(), allowed());
        if (wanted.chunks > 0 && parts.size() < wanted.chunks) {
            throw TOO_FEW_SPLIT_POINTS.because(
                    "Shard key %s has too few distinct values for %d chunks. Set numInitialChunks to at most %d.",
                    wanted.key, wanted.chunks, parts.size());
        }
        return parts;
    }

    private long most() {
        long most = (long) InitialChunks.MAX_PER_SHARD * shards.size();
        if (wanted.chunks > most) {
            throw INVALID_OPTIONS.because(
                    "numInitialChunks must be 1 to %d with %d shards, not %d", most, shards.size(), wanted.chunks);
        }
        return most;
    }

    private List<Distribution.Home> homes() {
        List<Distribution.Home> homes = new ArrayList<>(Zones.homes(wanted.key, zones, shards));
        List<KeyRange> given = new ArrayList<>();
        for (BsonDocument shard : wanted.shards) {
            if (shard.containsKey("min")) {
                KeyRange range = Zones.range(wanted.key, shard);
                if (given.stream().anyMatch(range::overlaps)) {
                    throw RANGE_OVERLAP_CONFLICT.because(
                            "shardDistribution assigns the range from %s to %s to two shards",
                            shard.getDocument("min"), shard.getDocument("max"));
                }
                given.add(range);
                homes.add(new Distribution.Home(
                        wanted.key.bounds().complete(shard.getDocument("min")),
                        wanted.key.bounds().complete(shard.getDocument("max")),
                        List.of(named(shard))));
            }
        }
        return homes;
    }

    private ShardId named(BsonDocument shard) {
        return services.catalog()
                .shard(new ShardId(shard.getString("shard").getValue()))
                .id();
    }

    private List<ShardId> allowed() {
        if (wanted.shards.isEmpty()) {
            return shards.stream().map(ShardRow::id).toList();
        }
        return wanted.shards.stream()
                .filter(shard -> !shard.containsKey("min"))
                .map(this::named)
                .toList();
    }

    private List<Distribution.Sample> samples(int chunks, Operation operation) {
        int count = (int) Math.min(SAMPLES_MAX, Math.max(1, chunks * wanted.samplesPerChunk));
        List<Distribution.Sample> samples = new ArrayList<>();
        Set<ShardId> owners = services.catalog()
                .table(row.namespace())
                .orElseThrow(() -> NAMESPACE_NOT_SHARDED.because(
                        "Collection '%s' was dropped during the operation", row.namespace()))
                .shards();
        for (ShardId shard : owners) {
            BsonDocument reply = services.shards()
                    .call(
                            shard,
                            new ReshardSampleRequest(row.namespace(), wanted.key, count).toBson(),
                            operation.deadline().atMost(Timeouts.KEY_SAMPLE.millis()));
            ReshardSampleReply sample = ReshardSampleReply.parse(reply);
            samples.add(new Distribution.Sample(sample.keys(), sample.documents()));
        }
        return samples;
    }
}
