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
import io.ostraka.sharding.catalog.ZoneGuard;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.zones.TenantCoverage;
import io.ostraka.sharding.config.zones.Zones;
import io.ostraka.sharding.ddl.Distribution;
import io.ostraka.sharding.ddl.EvenDistribution;
import io.ostraka.sharding.ddl.InitialChunks;
import io.ostraka.sharding.protocol.Replies.ReshardSampleReply;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardSampleRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * Chooses the initial chunks of a resharding operation and their shards, from the request and sampled keys.
 */
public final class ReshardChunks {
    /** MongoDB's default number of chunks. It is rounded up to a multiple of the number of shards. */
    private static final int CHUNKS = 90;
    /** Keys looked at for one chunk where a client does not say how many. */
    private static final int SAMPLES_PER_CHUNK = 10;
    /** Keys looked at on one shard at the most. */
    private static final int SAMPLES_MAX = 50_000;

    /**
     * What a client says.
     *
     * @param chunks 0 where it does not say
     * @param samplesPerChunk empty where it does not say
     * @param zones {@code [{zone, min, max} ...]}; empty for a client that does not say
     * @param shards {@code [{shard, min?, max?} ...]}; none for any shard
     */
    public record Wanted(
            ShardKey key,
            long chunks,
            OptionalLong samplesPerChunk,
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
            OptionalLong samples = fields.has("numSamplesPerChunk")
                    ? OptionalLong.of(fields.wholeNumber("numSamplesPerChunk", 0))
                    : OptionalLong.empty();
            return new Wanted(key, chunks, samples, zones, shards);
        }

        /** As many chunks as there are now, on all shards, with the zones there are. */
        public static Wanted of(ShardKey key) {
            return new Wanted(key, 0, OptionalLong.empty(), Optional.empty(), List.of());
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
    public ReshardChunks(ConfigServices services, CollectionRow row, Wanted wanted, Operation operation) {
        this.services = services;
        this.row = row;
        this.wanted = wanted;
        shards = services.catalog().shards().stream()
                .filter(shard -> !shard.draining())
                .toList();
        List<BsonDocument> present = new Zones(services.store(), services.splits()).rows(row.namespace());
        boolean sameKey = row.key().pattern().equals(wanted.key.pattern());
        TenantCoverage tenants = new TenantCoverage(services, row.namespace(), wanted.key, operation);
        if (wanted.zones.isEmpty() && !sameKey && !present.stream().allMatch(tenants::replaces)) {
            throw BAD_VALUE.because(
                    "'%s' has zones. Specify their ranges for the new key in 'zones', or pass [] to remove them.",
                    row.namespace());
        }
        List<BsonDocument> requested = wanted.zones
                .map(given -> given.stream().map(this::zoneRow).toList())
                .orElse(sameKey ? present : List.of());
        checkOverlap(requested);
        zones = tenants.addTo(requested);
        if (wanted.zones.filter(given -> !given.isEmpty()).isPresent()) {
            ZoneGuard.checkIndexesAreZoned(services.catalog(), row.namespace());
        }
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

    private void checkOverlap(List<BsonDocument> requested) {
        TreeMap<KeyRange, BsonDocument> earlier = new TreeMap<>();
        for (BsonDocument zone : requested) {
            KeyRange range = ZoneGuard.range(wanted.key, zone);
            for (var other : Arrays.asList(earlier.floorEntry(range), earlier.higherEntry(range))) {
                if (other != null && range.overlaps(other.getKey())) {
                    throw RANGE_OVERLAP_CONFLICT.because(
                            "The range of zone '%s' from %s to %s overlaps that of zone '%s'",
                            zone.getString("tag").getValue(),
                            zone.getDocument("min"),
                            zone.getDocument("max"),
                            other.getValue().getString("tag").getValue());
                }
            }
            earlier.put(range, zone);
        }
    }

    /**
     * The chunks.
     *
     * @throws io.ostraka.core.error.CommandException 4952606 if the client wants more than there are keys for; 405 where a zone has no shard; 70 for an unknown shard
     */
    List<ReshardPlan.Part> parts(Operation operation) {
        if (wanted.chunks == 0) {
            return evenParts(operation);
        }
        int chunks = (int) Math.min(wanted.chunks, most());
        List<Distribution.Sample> samples = wanted.key.isHashed(0) ? List.of() : samples(chunks, operation);
        List<ReshardPlan.Part> parts = Distribution.of(wanted.key, chunks, samples, homes(), allowed());
        if (parts.size() < wanted.chunks) {
            throw TOO_FEW_SPLIT_POINTS.because(
                    "Shard key %s has too few distinct values for %d chunks. Set numInitialChunks to at most %d.",
                    wanted.key, wanted.chunks, parts.size());
        }
        return parts;
    }

    private List<ReshardPlan.Part> evenParts(Operation operation) {
        List<Distribution.Home> homes = homes();
        List<List<Distribution.Home>> groups = new ArrayList<>(Zones.byZone(zones, homes));
        homes.subList(zones.size(), homes.size()).forEach(assigned -> groups.add(List.of(assigned)));
        List<Distribution.Sample> samples;
        if (wanted.key.isHashed(0)) {
            samples = List.of();
        } else if (wanted.samplesPerChunk.isPresent()) {
            samples = samples(Math.ceilDiv(CHUNKS, shards.size()) * shards.size(), operation);
        } else {
            samples = ProportionalSamples.collect(
                    donors(), shards.size(), (donor, count) -> sample(donor, count, operation));
        }
        return EvenDistribution.of(wanted.key, CHUNKS, samples, groups, allowed());
    }

    private long most() {
        long most = (long) InitialChunks.MAX_PER_SHARD * shards.size();
        if (wanted.chunks > most) {
            throw INVALID_OPTIONS.because(
                    "numInitialChunks must be 1 to %d with %d shards, not %d", most, shards.size(), wanted.chunks);
        }
        return most;
    }

    /** Returns the ranges of the zones, followed by those of {@code shardDistribution}. */
    private List<Distribution.Home> homes() {
        List<Distribution.Home> homes = new ArrayList<>(Zones.homes(wanted.key, zones, shards));
        List<KeyRange> given = new ArrayList<>();
        for (BsonDocument shard : wanted.shards) {
            if (shard.containsKey("min")) {
                KeyRange range = ZoneGuard.range(wanted.key, shard);
                if (given.stream().anyMatch(range::overlaps)) {
                    throw RANGE_OVERLAP_CONFLICT.because(
                            "shardDistribution assigns the range from %s to %s to two shards",
                            shard.getDocument("min"), shard.getDocument("max"));
                }
                given.add(range);
                checkZones(range, named(shard));
                homes.add(new Distribution.Home(
                        wanted.key.bounds().complete(shard.getDocument("min")),
                        wanted.key.bounds().complete(shard.getDocument("max")),
                        List.of(named(shard))));
            }
        }
        return homes;
    }

    private void checkZones(KeyRange range, ShardId shard) {
        for (BsonDocument zone : zones) {
            String name = zone.getString("tag").getValue();
            if (ZoneGuard.range(wanted.key, zone).overlaps(range)
                    && !services.catalog().shard(shard).mayHold(List.of(name))) {
                throw INVALID_OPTIONS.because(
                        "shardDistribution assigns a range of zone '%s' to shard '%s', which is not in that zone",
                        name, shard);
            }
        }
    }

    private ShardId named(BsonDocument shard) {
        ShardRow named =
                services.catalog().shard(new ShardId(shard.getString("shard").getValue()));
        named.checkNotDedicated();
        return named.id();
    }

    private List<ShardId> allowed() {
        if (wanted.shards.isEmpty()) {
            return shards.stream()
                    .filter(shard -> shard.takes(Optional.empty()))
                    .map(ShardRow::id)
                    .toList();
        }
        return wanted.shards.stream()
                .filter(shard -> !shard.containsKey("min"))
                .map(this::named)
                .toList();
    }

    private List<Distribution.Sample> samples(int chunks, Operation operation) {
        // Fewer chunks keep the default sample size, or their sizes would be very uneven.
        long perChunk = wanted.samplesPerChunk.orElse(Math.max(SAMPLES_PER_CHUNK, CHUNKS * SAMPLES_PER_CHUNK / chunks));
        return donors().stream()
                .map(donor -> sample(donor, chunks * perChunk, operation))
                .toList();
    }

    private List<ShardId> donors() {
        return List.copyOf(services.catalog()
                .table(row.namespace())
                .orElseThrow(() -> NAMESPACE_NOT_SHARDED.because(
                        "Collection '%s' was dropped during the operation", row.namespace()))
                .shards());
    }

    private Distribution.Sample sample(ShardId donor, long count, Operation operation) {
        ReshardSampleReply sample = ReshardSampleReply.parse(services.shards()
                .call(
                        donor,
                        new ReshardSampleRequest(row.namespace(), wanted.key, Math.clamp(count, 1, SAMPLES_MAX))
                                .toBson(),
                        operation.deadline().atMost(Timeouts.KEY_SAMPLE.millis())));
        return new Distribution.Sample(sample.keys(), sample.documents());
    }
}
