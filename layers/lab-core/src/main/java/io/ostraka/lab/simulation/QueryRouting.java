package io.ostraka.lab.simulation;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Query;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.target.Target;
import io.ostraka.router.target.Targeter;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The shards that the router selects for a workload.
 *
 * @param shapes the query shapes, most frequent first
 */
@NullMarked
public record QueryRouting(Tally all, Tally writes, Map<String, Tally> shapes) {
    private static final int MAX_SHAPES = 100;

    /** Routing totals of a group of queries. All shares are zero for an empty group. */
    public static final class Tally {
        private final double[] load;
        private final int[] requests;
        private int count;
        private int upserts;
        private Optional<Filter> lastFilter = Optional.empty();
        private int copies;
        private long squaredCopies;
        private int single;
        private int broadcast;
        private int mergeSorts;
        private long contacted;
        private Optional<String> whyBroadcast = Optional.empty();

        public Tally(int shards) {
            load = new double[shards];
            requests = new int[shards];
        }

        public void add(Query query, Target target) {
            int shards = target.shards().size();
            count++;
            countCopies(query, shards);
            upserts += shards == 1 && query.flags().contains(Query.Flag.UPSERT) ? 1 : 0;
            contacted += shards;
            single += shards == 1 ? 1 : 0;
            broadcast += shards == load.length || target.whyBroadcast().isPresent() ? 1 : 0;
            mergeSorts += shards > 1 && !query.sort().isEmpty() ? 1 : 0;
            target.shards().forEach(shard -> load[Growth.shardNumber(shard)] += 1.0 / shards);
            target.shards().forEach(shard -> requests[Growth.shardNumber(shard)]++);
            whyBroadcast = whyBroadcast.or(target::whyBroadcast);
        }

        /** The copies of a statement that stands for others are adjacent and share one filter object. */
        @SuppressWarnings("ReferenceEquality")
        private void countCopies(Query query, int shards) {
            copies = lastFilter.isPresent() && lastFilter.get() == query.filter() ? copies + 1 : 1;
            squaredCopies += 2L * copies - 1;
            lastFilter =
                    query.join().isEmpty() && shards < load.length ? Optional.of(query.filter()) : Optional.empty();
        }

        /** Returns the effective sample size, which copies of a statement reduce. */
        public int observations() {
            return (int) ((long) count * count / Math.max(1, squaredCopies));
        }

        public double targetedUpsertShare() {
            return perQuery(upserts);
        }

        public int count() {
            return count;
        }

        public double singleShardShare() {
            return perQuery(single);
        }

        public double broadcastShare() {
            return perQuery(broadcast);
        }

        public double mergeSortShare() {
            return perQuery(mergeSorts);
        }

        public double meanShards() {
            return perQuery((double) contacted);
        }

        /** Returns the busiest shard's share, dividing each query evenly among the shards that it reaches. */
        public double hottestShare() {
            return perQuery(Arrays.stream(load).max().orElseThrow());
        }

        /** Returns the share of the queries that reach the busiest shard. */
        public double busiestReach() {
            return perQuery(Arrays.stream(requests).max().orElseThrow());
        }

        public Optional<String> whyBroadcast() {
            return whyBroadcast;
        }

        private double perQuery(double total) {
            return total / Math.max(1, count);
        }
    }

    public static QueryRouting of(
            RoutingTable table, CollectionInfo collection, List<Query> queries, IndexedLookups lookups, int shards) {
        Routing routing = routing(table, collection);
        FieldPath leading = FieldPath.of(table.key().fields().getFirst());
        Tally all = new Tally(shards);
        Tally writes = new Tally(shards);
        Map<String, Tally> shapes = new LinkedHashMap<>();
        Map<String, Target> broadcasts = new HashMap<>();
        for (Query query : queries) {
            Supplier<Target> targeter = () -> Targeter.of(routing, query.filter(), query.collation());
            // Building the reason for a broadcast is slow, so it is done once for each shape.
            Target byKey =
                    FilterBounds.of(query.filter(), leading, true).intervals().isAll()
                            ? broadcasts.computeIfAbsent(query.shape(), _ -> targeter.get())
                            : targeter.get();
            Target target = lookups.narrow(query, byKey);
            all.add(query, target);
            shapes.computeIfAbsent(query.shape(), _ -> new Tally(shards)).add(query, target);
            if (query.write()) {
                writes.add(query, target);
            }
        }
        Map<String, Tally> frequent = new LinkedHashMap<>();
        shapes.entrySet().stream()
                .sorted(Comparator.comparingInt(shape -> -shape.getValue().count))
                .limit(MAX_SHAPES)
                .forEachOrdered(shape -> frequent.put(shape.getKey(), shape.getValue()));
        return new QueryRouting(all, writes, frequent);
    }

    public static Routing routing(RoutingTable table, CollectionInfo collection) {
        return new Routing(
                table.namespace(),
                Optional.empty(),
                Optional.of(table),
                collection.collation(),
                Set.of(),
                Optional.empty());
    }
}
