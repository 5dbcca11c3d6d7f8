package io.ostraka.lab.plan;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.LabException;
import io.ostraka.query.filter.FilterBounds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * One zone for each value of a field.
 *
 * @param applied whether the user asked for these zones
 * @param untargetedShare the share of the collections' queries that lack the field, and so must visit every zone
 */
@NullMarked
public record Zoning(String field, List<Zone> zones, Set<String> collections, boolean applied, double untargetedShare) {
    /** A value, its share of the data and the number of shards that it gets. */
    public record Zone(String name, double dataShare, int shards) {
        public BsonDocument min(ShardKey key) {
            return key.bounds().min().clone().append(key.fields().getFirst(), new BsonString(name));
        }

        public BsonDocument max(ShardKey key) {
            return key.bounds().max().clone().append(key.fields().getFirst(), new BsonString(name));
        }
    }

    private static final Pattern LOCATION_NAME =
            Pattern.compile("(?i)(home|data)?_?(region|country|zone|continent|datacenter|residency)(_?code)?");

    /** Looks for a field that names a location and has no more values than there are shards. */
    static Optional<Zoning> propose(List<Dataset> all, int shards) {
        List<Dataset> collections =
                all.stream().filter(data -> !data.collection().hasZones()).toList();
        return collections.stream()
                .flatMap(data -> data.sample().documents().getLast().fields().toBson().keySet().stream())
                .filter(LOCATION_NAME.asMatchPredicate())
                .distinct()
                .flatMap(field -> of(FieldPath.of(field), collections, shards, false).stream())
                .findFirst();
    }

    static Zoning require(FieldPath field, List<Dataset> collections, int shards) {
        for (Dataset data : collections) {
            if (!isComplete(field, data)
                    && data.sample().documents().stream()
                            .anyMatch(document -> !document.get(field).isNull())) {
                throw new LabException(
                        "--zone-by: some documents of " + data.collection().namespace() + " have no string in "
                                + Formats.name(field.text()) + ", so they would be in no zone");
            }
        }
        return of(field, collections, shards, true)
                .orElseThrow(() -> new LabException("--zone-by: " + Formats.name(field.text()) + " must have from 2 to "
                        + shards + " values, because each zone needs a shard"));
    }

    private static boolean isComplete(FieldPath field, Dataset data) {
        return data.sample().documents().stream()
                .allMatch(document -> document.get(field) instanceof BsonString text
                        && !text.getValue().isEmpty());
    }

    private static Optional<Zoning> of(FieldPath field, List<Dataset> all, int shards, boolean applied) {
        List<Dataset> collections =
                all.stream().filter(data -> isComplete(field, data)).toList();
        double bytes = collections.stream()
                .mapToLong(data -> data.sample().collectionBytes())
                .sum();
        Map<String, Double> shares = new TreeMap<>();
        double untargeted = 0;
        for (Dataset data : collections) {
            double weight =
                    (double) data.sample().total() / data.sample().documents().size() / bytes;
            data.sample()
                    .documents()
                    .forEach(document -> shares.merge(
                            document.get(field).asString().getValue(), document.bytes() * weight, Double::sum));
            untargeted += (double) data.totalQueries()
                    * data.queries().stream()
                            .filter(query -> FilterBounds.of(query.filter(), field, true)
                                    .intervals()
                                    .isAll())
                            .count()
                    / Math.max(1, data.queries().size());
        }
        if (shares.size() < 2 || shares.size() > shards) {
            return Optional.empty();
        }
        List<Zone> zones = new ArrayList<>();
        shares.forEach((name, share) -> zones.add(new Zone(name, share, 1)));
        for (int assigned = zones.size(); assigned < shards; assigned++) {
            Zone fullest = Collections.max(zones, Comparator.comparingDouble(zone -> zone.dataShare / zone.shards));
            zones.set(zones.indexOf(fullest), new Zone(fullest.name, fullest.dataShare, fullest.shards + 1));
        }
        return Optional.of(new Zoning(
                field.text(),
                zones,
                collections.stream()
                        .map(data -> data.collection().namespace().collection())
                        .collect(Collectors.toCollection(TreeSet::new)),
                applied,
                untargeted
                        / Math.max(
                                1,
                                collections.stream()
                                        .mapToLong(Dataset::totalQueries)
                                        .sum())));
    }

    /** Orders the zones' shards so that a smaller cluster, which takes the first ones, is also divided by data. */
    public List<String> zoneOfEachShard() {
        return zones.stream()
                .flatMap(zone -> IntStream.range(0, zone.shards)
                        .mapToObj(earlier -> Map.entry(zone.name, earlier / zone.dataShare)))
                .sorted(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .toList();
    }

    public double largestShardShare() {
        return zones.stream()
                .mapToDouble(zone -> zone.dataShare / zone.shards)
                .max()
                .orElseThrow();
    }

    boolean appliesTo(String collection) {
        return applied && collections.contains(collection);
    }

    /** Puts the zones' field before the other fields of a key. */
    ShardKey prefix(ShardKey key) {
        BsonDocument pattern = new BsonDocument(field, new BsonInt32(1));
        key.pattern().forEach(pattern::putIfAbsent);
        return ShardKey.parse(pattern);
    }
}
