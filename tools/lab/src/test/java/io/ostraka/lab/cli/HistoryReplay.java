package io.ostraka.lab.cli;

import io.ostraka.core.key.HashVersion;
import io.ostraka.core.placement.ShardKey;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.Document;

/**
 * The true load of a key. The existing documents are divided into equal ranges, and each later operation counts on the
 * shards that it must reach. Only the encoding of keys is shared with the lab's simulation.
 *
 * @param load the share of all operations that reach the busiest shard
 * @param insertShare the busiest shard's share of the inserts
 */
record HistoryReplay(double load, double insertShare) {
    static HistoryReplay of(GeneratedApplication application, Document candidate) {
        BsonDocument json = new Document("key", candidate.get("key"))
                .append("zones", candidate.get("zones"))
                .toBsonDocument();
        ShardKey key = ShardKey.parse(json.getDocument("key")).withHashVersion(HashVersion.V2);
        List<byte[]> sorted = application.initial.stream()
                .map(key::keyOf)
                .sorted(Arrays::compareUnsigned)
                .toList();
        NavigableMap<byte[], Integer> owners = new TreeMap<>(Arrays::compareUnsigned);
        for (int shard = 0; shard < application.shards; shard++) {
            owners.putIfAbsent(
                    shard == 0 ? key.lowest() : sorted.get(shard * sorted.size() / application.shards), shard);
        }
        int next = 0;
        for (BsonValue zone : json.getArray("zones")) {
            byte[] min = key.bounds().encode(zone.asDocument().getDocument("min"));
            byte[] max = key.bounds().encode(zone.asDocument().getDocument("max"));
            owners.put(max, owners.floorEntry(max).getValue());
            owners.subMap(min, max).clear();
            owners.put(min, next++ % application.shards);
        }
        int[] requests = new int[application.shards];
        int[] inserts = new int[application.shards];
        for (GeneratedApplication.Step step : application.steps) {
            boolean insert = step.kind() == GeneratedApplication.Kind.INSERT;
            BsonDocument value = key.boundOf(step.document());
            BsonDocument low = key.bounds().min().clone();
            BsonDocument high = key.bounds().max().clone();
            key.fields().stream()
                    .takeWhile(field -> insert || step.kind().fields().contains(field))
                    .forEach(field -> {
                        low.put(field, value.get(field));
                        high.put(field, value.get(field));
                    });
            for (int shard : Set.copyOf(owners.subMap(
                            owners.floorKey(key.bounds().encode(low)),
                            true,
                            key.bounds().encode(high),
                            true)
                    .values())) {
                requests[shard]++;
                inserts[shard] += insert ? 1 : 0;
            }
            if (step.kind() == GeneratedApplication.Kind.REASSIGN
                    && key.fields().getFirst().equals("user")) {
                // A delete, an insert and a commit on each of two shards.
                requests[owners.floorEntry(key.bounds().encode(value)).getValue()] += 4;
            }
        }
        return new HistoryReplay(
                (double) Arrays.stream(requests).max().orElseThrow() / application.steps.size(),
                (double) Arrays.stream(inserts).max().orElseThrow()
                        / Arrays.stream(inserts).sum());
    }
}
