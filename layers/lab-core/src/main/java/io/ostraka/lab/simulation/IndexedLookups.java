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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Estimates the shards that queries reach through a collection's existing global indexes. Immutable. */
@NullMarked
public final class IndexedLookups {
    public static final IndexedLookups NONE = new IndexedLookups();

    private final IdentityHashMap<Query, Target> targets = new IdentityHashMap<>();

    private IndexedLookups() {}

    /** Assigns each lookup to as many shards as hold its entries and documents, in rotation. */
    public static IndexedLookups of(Dataset data, Scenario scenario) {
        CollectionInfo collection = data.collection();
        List<GlobalIndex> indexes = collection.globalIndexes().stream()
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
        local.remove("global");
        return new GlobalIndex("", RawDocument.of(local), collection.namespace(), true, true);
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
    public static double ownersPerValue(Sample sample, List<String> fields, int shards) {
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
