package io.ostraka.lab.simulation;

import io.ostraka.core.key.HashVersion;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Join;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.model.Scenario;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.target.Target;
import io.ostraka.router.target.Targeter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Estimates an application's queries from the logs or profiles of shards, which are biased against the current key. */
@NullMarked
public final class ShardLogs {
    private record Kind(String shape, List<FieldPath> modified, Set<Query.Flag> flags) {}

    private ShardLogs() {}

    /**
     * Keeps one in N of the entries that reach N shards under the current key. This gives the application's mix for the
     * logs of all shards, and on average for the log of one.
     */
    public static Dataset countOnce(Dataset data, ShardKey currentKey, Scenario planned) {
        int shards = planned.currentShards();
        // Existing global indexes served the logged queries, whatever the target is.
        Scenario current =
                new Scenario(shards, shards, planned.bytes(), planned.chunkBytes(), planned.tenant(), Product.OSTRAKA);
        ShardKey key = currentKey.withHashVersion(HashVersion.V2);
        Growth growth = Growth.simulate(
                key, data.sample(), new SortedKeys(key, data.sample().documents()), current);
        Routing routing = QueryRouting.routing(growth.table(), data.collection());
        IndexedLookups lookups = IndexedLookups.of(data, current);

        SplittableRandom random = new SplittableRandom(1);
        Map<Kind, Double> credits = new HashMap<>();
        List<Query> kept = new ArrayList<>();
        for (Query query : withoutRequestsOfLoggedJoins(data.queries())) {
            Kind kind = new Kind(query.shape(), query.modified(), query.flags());
            // One write that a key breaks matters however rare it is, so the first of each kind stays.
            double credit =
                    credits.computeIfAbsent(kind, _ -> query.write() || kept.isEmpty() ? 0 : -random.nextDouble())
                            + 1.0 / copies(query, routing, lookups, shards);
            if (credit > 0) {
                kept.add(query);
                credit--;
            }
            credits.put(kind, credit);
        }
        return data.with(data.sample(), List.copyOf(kept));
    }

    /** MongoDB's shards record both a join and the reads that it sends to other shards. */
    private static List<Query> withoutRequestsOfLoggedJoins(List<Query> queries) {
        Set<List<String>> joined = queries.stream()
                .flatMap(query -> query.join().stream())
                .map(Join::foreignFields)
                .filter(fields -> !fields.isEmpty())
                .collect(Collectors.toSet());
        return queries.stream()
                .filter(query -> !query.flags().contains(Query.Flag.JOIN_REQUEST)
                        || joined.stream().noneMatch(fields -> hasEqualities(query, fields)))
                .toList();
    }

    private static boolean hasEqualities(Query query, List<String> fields) {
        return fields.stream()
                .allMatch(field -> FilterBounds.of(query.filter(), FieldPath.of(field), true)
                        .intervals()
                        .isPoints());
    }

    private static int copies(Query query, Routing routing, IndexedLookups lookups, int shards) {
        if (query.join().isPresent()) {
            // The shards of the source collection record a join.
            return query.flags().contains(Query.Flag.SPLIT_JOIN) ? shards : 1;
        }
        if (!query.flags().contains(Query.Flag.PER_SHARD)) {
            return 1;
        }
        Target byKey = Targeter.of(routing, query.filter(), query.collation());
        Target target = lookups.narrow(query, byKey);
        // The shard with a global index's entry logs no query of the collection.
        return Math.max(1, target.shards().size() - (target.equals(byKey) ? 0 : 1));
    }

    /** Returns whether queries may look concentrated under a key only because a shard logs just the values that it owns. */
    public static boolean distortsSkew(Dataset data, ShardKey key) {
        return data.isLoggedByShards()
                && data.collection()
                        .currentKey()
                        .filter(current ->
                                current.fields().getFirst().equals(key.fields().getFirst()))
                        .isPresent();
    }
}
