package io.ostraka.sharding.config.resharding;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.ZoneGuard;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardEstimateReply;
import io.ostraka.sharding.protocol.TrialRequests.TrialReply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.TreeMap;
import java.util.function.Function;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Projects the disk space and time that each shard needs for a resharding operation. Single use. */
@NullMarked
final class ReshardEstimate {
    /** The speed of one shard. Unless the client has {@code given} it, a trial copy scales the defaults. */
    record Rates(long bytesPerSecond, long indexEntriesPerSecond, long verifiedBytesPerSecond, boolean given) {
        double secondsFor(double bytes, double indexEntries) {
            return bytes / (double) bytesPerSecond + indexEntries / (double) indexEntriesPerSecond;
        }

        Rates times(double factor) {
            return new Rates(
                    (long) Math.ceil((double) bytesPerSecond * factor),
                    (long) Math.ceil((double) indexEntriesPerSecond * factor),
                    verifiedBytesPerSecond,
                    given);
        }

        /** Parses {@code dryRun}, which is a boolean or a document of rates. */
        static Optional<Rates> parse(Fields fields) {
            boolean custom =
                    fields.value("dryRun").filter(BsonValue::isDocument).isPresent();
            if (!custom && !fields.bool("dryRun", false)) {
                return Optional.empty();
            }
            Fields given = fields.nested("dryRun", custom ? fields.requiredDocument("dryRun") : RawDocument.EMPTY);
            Rates rates = new Rates(
                    given.wholeNumber("bytesPerSecond", 30_000_000),
                    given.wholeNumber("indexEntriesPerSecond", 50_000),
                    given.wholeNumber("verifiedBytesPerSecond", 100_000_000),
                    custom);
            given.refuseUnknown();
            if (rates.bytesPerSecond <= 0 || rates.indexEntriesPerSecond <= 0 || rates.verifiedBytesPerSecond <= 0) {
                throw ErrorCode.BAD_VALUE.because("The rates in dryRun must be positive");
            }
            return Optional.of(rates);
        }
    }

    /** Limits the sample requests to one shard, because each can scan its documents. */
    private static final int MAX_REQUESTS = 8;

    private static final class Load {
        int chunks;
        long freeBytes;
        long sentBytes;
        long oplogBytesPerSecond;
        long oplogBytes;
        long measuredBytesPerSecond;
        long verifiedBytesPerSecond;
        double documents;
        double dataBytes;
        double indexBytes;
        double indexEntries;
    }

    private final Map<ShardId, Load> shards = new TreeMap<>();
    private final TreeMap<byte[], Load> recipientsByMin = new TreeMap<>(Arrays::compareUnsigned);
    private int sampled;
    private final BsonArray warnings = new BsonArray();
    private final Map<BsonBinary, Integer> frequencies = new HashMap<>();

    ReshardEstimate(ShardKey key, List<ReshardPlan.Part> chunks) {
        for (ReshardPlan.Part chunk : chunks) {
            Load load = shards.computeIfAbsent(chunk.shard(), _ -> new Load());
            load.chunks++;
            recipientsByMin.put(
                    ZoneGuard.range(key, new BsonDocument("min", chunk.min()).append("max", chunk.max()))
                            .min(),
                    load);
        }
    }

    /** Samples the shards. One that supplies several recipients is sampled once for each, so that their figures stay precise. */
    void sample(List<ShardId> donors, Function<ShardId, ReshardEstimateReply> request) {
        long recipients = shards.size();
        Map<ShardId, ReshardEstimateReply> replies = new TreeMap<>();
        donors.forEach(donor -> replies.put(donor, request.apply(donor)));
        long documents = replies.values().stream()
                .mapToLong(ReshardEstimateReply::documents)
                .sum();
        replies.forEach((donor, first) -> {
            long requests = first.samples().size() < first.documents()
                    ? Math.min(
                            MAX_REQUESTS,
                            Math.round((double) recipients * (double) first.documents() / (double) documents))
                    : 1;
            List<ReshardEstimateReply.Sample> samples = new ArrayList<>(first.samples());
            for (int i = 1; i < requests; i++) {
                samples.addAll(request.apply(donor).samples());
            }
            add(donor, first, samples);
        });
    }

    /** Distributes a shard's current data over the recipients. */
    private void add(ShardId shard, ReshardEstimateReply reply, List<ReshardEstimateReply.Sample> samples) {
        Load donor = shards.computeIfAbsent(shard, _ -> new Load());
        donor.freeBytes = reply.freeBytes();
        donor.sentBytes = reply.dataBytes();
        donor.oplogBytesPerSecond = reply.documents() > 0 ? reply.oplogBytesPerSecond() : 0;
        donor.oplogBytes = reply.oplogBytes();
        sampled += samples.size();
        double weight = (double) reply.documents() / samples.size();
        double byteWeight = (double) reply.dataBytes()
                / samples.stream()
                        .mapToLong(ReshardEstimateReply.Sample::dataBytes)
                        .sum();
        for (ReshardEstimateReply.Sample sample : samples) {
            Load recipient = recipientsByMin.floorEntry(sample.key().getData()).getValue();
            recipient.documents += weight;
            frequencies.merge(sample.key(), 1, Integer::sum);
            recipient.dataBytes += byteWeight * sample.dataBytes();
            recipient.indexBytes += weight * sample.indexBytes();
            recipient.indexEntries += weight * sample.indexEntries();
        }
    }

    void measured(ShardId shard, TrialReply trial) {
        Load load = shards.computeIfAbsent(shard, _ -> new Load());
        load.measuredBytesPerSecond = trial.bytesPerSecond();
        load.verifiedBytesPerSecond = trial.verifiedBytesPerSecond();
    }

    void warn(String message) {
        warnings.add(new BsonString(message));
    }

    private static long seconds(Load load, Rates rates, boolean measured) {
        return (long) Math.ceil(
                load.measuredBytesPerSecond > 0
                        ? load.dataBytes / (double) load.measuredBytesPerSecond
                        // A measured rate already includes the donors' work.
                        : rates.secondsFor(
                                Math.max(load.dataBytes, measured ? 0 : (double) load.sentBytes), load.indexEntries));
    }

    /** A shard reads its parts of both collections. One that has measured no rate is assumed to have {@code usualRate}. */
    private static long verificationSeconds(Load load, double usualRate) {
        return (long) Math.ceil(((double) load.sentBytes + load.dataBytes)
                / (load.verifiedBytesPerSecond > 0 ? (double) load.verifiedBytesPerSecond : usualRate));
    }

    BsonDocument toBson(Rates assumed) {
        OptionalDouble speedup = shards.values().stream()
                .filter(load -> load.measuredBytesPerSecond > 0 && load.dataBytes > 0)
                .mapToDouble(load -> assumed.secondsFor(load.dataBytes, load.indexEntries)
                        * (double) load.measuredBytesPerSecond
                        / load.dataBytes)
                .average();
        Rates rates = assumed.times(speedup.orElse(1));
        if (frequencies.values().stream().anyMatch(count -> count > 1 && count > sampled / 2)) {
            warn(
                    "Most sampled documents have the same shard key value, so they would share one jumbo chunk. Check the field names.");
        }
        BsonArray list = new BsonArray();
        long longest = shards.values().stream()
                .mapToLong(load -> seconds(load, rates, speedup.isPresent()))
                .max()
                .orElse(0);
        double verificationRate = shards.values().stream()
                .mapToLong(load -> load.verifiedBytesPerSecond)
                .filter(rate -> rate > 0)
                .average()
                .orElse((double) assumed.verifiedBytesPerSecond());
        long verification = shards.values().stream()
                .mapToLong(load -> verificationSeconds(load, verificationRate))
                .max()
                .orElse(0);
        for (Map.Entry<ShardId, Load> shard : shards.entrySet()) {
            Load load = shard.getValue();
            // A donor keeps its oplog until the slowest recipient has cloned.
            long oplog =
                    Math.max(0, Math.round((double) load.oplogBytesPerSecond * (double) longest) - load.oplogBytes);
            long required = Math.round(load.dataBytes + load.indexBytes + (double) oplog);
            long seconds = seconds(load, rates, speedup.isPresent()) + verificationSeconds(load, verificationRate);
            list.add(new BsonDocument("shard", new BsonString(shard.getKey().name()))
                    .append("chunks", new BsonInt32(load.chunks))
                    .append("documents", new BsonInt64(Math.round(load.documents)))
                    .append("dataBytes", new BsonInt64(Math.round(load.dataBytes)))
                    .append("extraOplogBytes", new BsonInt64(oplog))
                    .append("requiredDiskBytes", new BsonInt64(required))
                    .append("freeDiskBytes", new BsonInt64(load.freeBytes))
                    .append("fits", BsonBoolean.valueOf(required < load.freeBytes))
                    .append("estimatedSeconds", new BsonInt64(seconds)));
            if (load.measuredBytesPerSecond > 0) {
                list.getLast()
                        .asDocument()
                        .append("measuredBytesPerSecond", new BsonInt64(load.measuredBytesPerSecond));
            }
        }
        return new BsonDocument("dryRun", BsonBoolean.TRUE)
                .append("estimatedSeconds", new BsonInt64(longest + verification))
                .append("verificationSeconds", new BsonInt64(verification))
                .append("shards", list)
                .append("warnings", warnings)
                .append(
                        "rateSource",
                        new BsonString(speedup.isPresent() ? "measured" : rates.given() ? "given" : "default"))
                .append("sampledDocuments", new BsonInt32(sampled))
                .append(
                        "assumedRates",
                        new BsonDocument("bytesPerSecond", new BsonInt64(rates.bytesPerSecond()))
                                .append("indexEntriesPerSecond", new BsonInt64(rates.indexEntriesPerSecond()))
                                .append("verifiedBytesPerSecond", new BsonInt64(Math.round(verificationRate))));
    }
}
