package io.ostraka.sharding.ddl;

import static io.ostraka.core.error.ErrorCode.CANNOT_CREATE_CHUNK_DISTRIBUTION;

import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.placement.ShortestBound;
import io.ostraka.sharding.catalog.ReshardPlan;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/**
 * How the chunks of a collection lie that is sharded while it is empty, or resharded: cut where samples of its keys say that
 * ranges are of about one size, and given to shards in order, so that each shard of a zone has as many, side by side. Pure.
 */
public final class Distribution {
    /**
     * Shard keys found at random.
     *
     * @param keys all fields of the key
     * @param documents that they stand for
     */
    public record Sample(List<BsonDocument> keys, long documents) {
        public Sample {
            keys = List.copyOf(keys);
        }
    }

    /**
     * Where keys of a range must be.
     *
     * @param min lower end, all fields of the key
     * @param max upper end
     * @param shards one at least
     */
    public record Home(BsonDocument min, BsonDocument max, List<ShardId> shards) {
        public Home {
            shards = List.copyOf(shards);
        }

        BsonDocument toBson() {
            return new BsonDocument("min", min).append("max", max).append("shards", ShardNames.toBson(shards));
        }

        static Home of(BsonDocument stored) {
            return new Home(
                    stored.getDocument("min"), stored.getDocument("max"), ShardNames.of(stored.getArray("shards")));
        }
    }

    private final ShardKey key;
    private final TreeMap<byte[], BsonDocument> bounds = new TreeMap<>(Arrays::compareUnsigned);

    private Distribution(ShardKey key) {
        this.key = key;
        add(key.bounds().min());
        add(key.bounds().max());
    }

    private void add(BsonDocument bound) {
        bounds.putIfAbsent(key.bounds().encode(bound), bound);
    }

    /**
     * @param chunks how many are wanted
     * @param homes of ranges that do not overlap
     * @param others where keys of no such range may be
     * @return chunks that meet end to end; fewer than wanted where samples hold too few different keys, more where homes end within
     * @throws io.ostraka.core.error.CommandException 405 if a key may be nowhere
     */
    public static List<ReshardPlan.Part> of(
            ShardKey key, int chunks, List<Sample> samples, List<Home> homes, List<ShardId> others) {
        Distribution distribution = new Distribution(key);
        if (key.isHashed(0)) {
            InitialChunks.bounds(key, chunks).forEach(distribution::add);
        } else {
            List<Weighed> sorted = weigh(key, samples);
            TreeMap<byte[], BsonDocument> sampled = new TreeMap<>(Arrays::compareUnsigned);
            sorted.forEach(each -> sampled.put(each.at, each.bound));
            for (Weighed quantile : quantiles(sorted, chunks)) {
                Map.Entry<byte[], BsonDocument> previous = sampled.lowerEntry(quantile.at);
                distribution.add(ShortestBound.between(
                        key, previous == null ? key.bounds().min() : previous.getValue(), quantile.bound));
            }
        }
        for (Home home : homes) {
            distribution.add(home.min);
            distribution.add(home.max);
        }
        return distribution.give(homes, others);
    }

    /**
     * The chunks of a collection without documents.
     *
     * @param chunks how many a key begins with whose first field is hashed; others have one where no home ends
     * @param homes of ranges that do not overlap
     * @param presplit whether each home is cut for all its shards, by the hashed field of the key
     * @param shards all of them, the one of the database first
     * @return chunks that meet end to end
     */
    public static List<ReshardPlan.Part> first(
            ShardKey key, int chunks, List<Home> homes, boolean presplit, List<ShardId> shards) {
        List<BsonDocument> equal = InitialChunks.bounds(key, chunks);
        if (homes.isEmpty()) {
            List<ReshardPlan.Part> parts = new ArrayList<>();
            for (int i = 0; i < chunks; i++) {
                parts.add(new ReshardPlan.Part(equal.get(i), equal.get(i + 1), shards.get(i % shards.size())));
            }
            return parts;
        }
        Distribution distribution = new Distribution(key);
        equal.forEach(distribution::add);
        for (Home home : homes) {
            distribution.add(home.min);
            distribution.add(home.max);
            if (presplit && !key.isHashed(0)) {
                distribution.cutByHash(home);
            }
        }
        return distribution.give(homes, shards);
    }

    /** Parts of one size, as many as the home has shards, of the keys that begin as its lower end does. */
    private void cutByHash(Home home) {
        String hashed = key.fields().stream()
                .filter(field -> key.isHashed(key.fields().indexOf(field)))
                .findFirst()
                .orElseThrow();
        for (long point : InitialChunks.points(home.shards.size())) {
            BsonDocument bound = home.min.clone();
            bound.put(hashed, new BsonInt64(point));
            add(bound);
        }
    }

    record Weighed(byte[] at, BsonDocument bound, double weight) {}

    /** Returns the sampled keys in order, each with the number of documents that it stands for. */
    static List<Weighed> weigh(ShardKey key, List<Sample> samples) {
        List<Weighed> all = new ArrayList<>();
        for (Sample sample : samples) {
            for (BsonDocument found : sample.keys) {
                all.add(new Weighed(key.bounds().encode(found), found, (double) sample.documents / sample.keys.size()));
            }
        }
        all.sort((one, other) -> Arrays.compareUnsigned(one.at, other.at));
        return all;
    }

    /** Returns the keys that divide sorted keys into so many chunks of equal weight. */
    static List<Weighed> quantiles(List<Weighed> sorted, int chunks) {
        double total = sorted.stream().mapToDouble(Weighed::weight).sum();
        List<Weighed> quantiles = new ArrayList<>();
        double before = 0;
        int cuts = 1;
        for (Weighed each : sorted) {
            if (cuts < chunks && before >= total * cuts / chunks) {
                quantiles.add(each);
                while (cuts < chunks && before >= total * cuts / chunks) {
                    cuts++;
                }
            }
            before += each.weight;
        }
        return quantiles;
    }

    private List<ReshardPlan.Part> give(List<Home> homes, List<ShardId> others) {
        List<byte[]> ends = new ArrayList<>(bounds.keySet());
        List<Optional<Home>> homeOf = new ArrayList<>();
        Map<Optional<Home>, Integer> counts = new HashMap<>();
        Map<byte[], Home> byMin = new TreeMap<>(Arrays::compareUnsigned);
        for (Home home : homes) {
            bounds.subMap(key.bounds().encode(home.min), key.bounds().encode(home.max))
                    .keySet()
                    .forEach(min -> byMin.putIfAbsent(min, home));
        }
        for (int i = 0; i + 1 < ends.size(); i++) {
            Optional<Home> home = Optional.ofNullable(byMin.get(ends.get(i)));
            homeOf.add(home);
            counts.merge(home, 1, Integer::sum);
        }
        List<ReshardPlan.Part> parts = new ArrayList<>();
        Map<Optional<Home>, Integer> given = new HashMap<>();
        for (int i = 0; i < homeOf.size(); i++) {
            Optional<Home> home = homeOf.get(i);
            List<ShardId> shards = home.map(Home::shards).orElse(others);
            if (shards.isEmpty()) {
                throw CANNOT_CREATE_CHUNK_DISTRIBUTION.because(
                        "No shard is eligible for the range from %s to %s. Check the zones and shardDistribution.",
                        bounds.get(ends.get(i)), bounds.get(ends.get(i + 1)));
            }
            int place = given.merge(home, 1, Integer::sum) - 1;
            parts.add(new ReshardPlan.Part(bounds.get(ends.get(i)), bounds.get(ends.get(i + 1)), shards.get((int)
                    ((long) place * shards.size() / counts.get(home)))));
        }
        return parts;
    }
}
