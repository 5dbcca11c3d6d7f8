package io.ostraka.lab.simulation;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.ShardId;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.Scenario;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.query.plan.GlobalIndexBounds;
import io.ostraka.router.target.Target;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Estimates the shards that queries reach through a collection's global indexes. Immutable. */
@NullMarked
public final class IndexedLookups {
    public static final IndexedLookups NONE = new IndexedLookups();

    private final IdentityHashMap<Query, Target> targets = new IdentityHashMap<>();

    private IndexedLookups() {}

    /** Assigns each lookup to as many shards as hold its entries and documents, in rotation. */
    public static IndexedLookups of(Dataset data, Scenario scenario) {
        return of(data.collection().globalIndexes(), data, scenario);
    }

    /** Returns the mean number of shards reached by each query shape that an index would mostly serve if it were global. */
    public static Map<String, Double> shardsByShape(BsonDocument index, Dataset data, Scenario scenario) {
        IndexedLookups lookups = of(List.of(index), data, scenario);
        Map<String, Double> means = new HashMap<>();
        data.queries().stream().collect(Collectors.groupingBy(Query::shape)).forEach((shape, queries) -> {
            IntSummaryStatistics served = queries.stream()
                    .flatMap(query -> Stream.ofNullable(lookups.targets.get(query)))
                    .mapToInt(target -> target.shards().size())
                    .summaryStatistics();
            double unserved = (double) queries.size() - served.getCount();
            if (unserved < served.getCount()) {
                means.put(shape, (served.getSum() + unserved * scenario.shards()) / queries.size());
            }
        });
        return means;
    }

    private static IndexedLookups of(List<BsonDocument> specs, Dataset data, Scenario scenario) {
        CollectionInfo collection = data.collection();
        List<GlobalIndex> indexes = specs.stream()
                .filter(spec -> !BsonBoolean.TRUE.equals(spec.get("hidden")))
                .map(spec -> asReadable(spec, collection))
                .toList();
        if (indexes.isEmpty() || scenario.target() != Product.OSTRAKA) {
            return NONE;
        }
        int shards = scenario.shards();
        IndexedLookups lookups = new IndexedLookups();
        Map<List<String>, Double> owners = new HashMap<>();
        for (Query query : data.queries()) {
            if (query.flags().contains(Query.Flag.MAY_LAG)) {
                continue;
            }
            Collation collation = Collation.of(query.collation().or(collection::collation));
            GlobalIndexBounds.choose(indexes, query.filter(), collation).ifPresent(bounds -> {
                double perValue = 1
                        + owners.computeIfAbsent(
                                selectedFields(bounds.index(), query),
                                fields -> ownersPerValue(data.sample(), fields, shards));
                int first = lookups.targets.size();
                Set<ShardId> reached = IntStream.range(0, shards)
                        .limit(Math.round(perValue * bounds.ranges().size()))
                        .mapToObj(i -> Growth.shardId((first + i) % shards))
                        .collect(Collectors.toSet());
                lookups.targets.put(query, new Target(reached, Optional.empty()));
            });
        }
        return lookups;
    }

    private static GlobalIndex asReadable(BsonDocument spec, CollectionInfo collection) {
        BsonDocument local = spec.clone();
        local.keySet().retainAll(Set.of("key", "unique", "sparse", "partialFilterExpression", "collation"));
        if (spec.containsKey("clustered")) {
            // A clustered _id index is listed as unique, which an index specification cannot state.
            local.remove("unique");
        }
        local.put("name", new BsonString("global"));
        if (local.get("collation") instanceof BsonDocument collation) {
            // listIndexes reports MongoDB's ICU version, not the one that built the entries.
            collation.put("version", new BsonString(Collation.VERSION));
        }
        return new GlobalIndex("", RawDocument.of(local), collection.namespace(), true, true, Optional.empty());
    }

    /** A lookup uses either the whole key or only its first field. */
    private static List<String> selectedFields(GlobalIndex index, Query query) {
        List<String> fields =
                List.copyOf(index.spec().toBson().getDocument("key").keySet());
        return fields.stream()
                        .allMatch(field -> FilterBounds.of(query.filter(), FieldPath.of(field), true)
                                .intervals()
                                .isPoints())
                ? fields
                : fields.subList(0, 1);
    }

    /** Returns the target of a query's lookup, unless the shard key selects fewer shards. */
    Target narrow(Query query, Target byKey) {
        Target indexed = targets.getOrDefault(query, byKey);
        return indexed.shards().size() <= byKey.shards().size() ? indexed : byKey;
    }

    /** Estimates the shards that hold a typical document's values, if documents are placed independently of them. */
    private static double ownersPerValue(Sample sample, List<String> fields, int shards) {
        List<FieldPath> paths = fields.stream().map(FieldPath::of).toList();
        Collection<Long> counts = sample.documents().stream()
                .map(document -> paths.stream().map(document::get).toList())
                .filter(value -> !value.getFirst().isNull())
                .collect(Collectors.groupingBy(value -> value, Collectors.counting()))
                .values();
        if (counts.isEmpty()) {
            return shards;
        }
        double sampledPeers =
                counts.stream().mapToDouble(count -> count * (count - 1.0)).sum()
                        / counts.stream().mapToLong(count -> count).sum();
        double matches = 1 + sampledPeers * sample.total() / sample.documents().size();
        return shards * (1 - Math.pow(1 - 1.0 / shards, matches));
    }
}
