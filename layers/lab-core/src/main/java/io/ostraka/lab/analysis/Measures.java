package io.ostraka.lab.analysis;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.Scenario;
import io.ostraka.lab.simulation.Growth;
import io.ostraka.lab.simulation.IndexedLookups;
import io.ostraka.lab.simulation.QueryRouting;
import io.ostraka.lab.simulation.SortedKeys;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Everything measured for one key.
 *
 * @param keyUpdateShare the share of queries that change a key field
 * @param tenantsAffected the share of tenants with data on a shard, averaged over the shards that hold data
 * @param assumedRising the field whose order was simulated, if that is a worst case and not the probable order
 */
@NullMarked
public record Measures(
        ShardKey key,
        ValueStatistics values,
        Growth growth,
        QueryRouting routing,
        double keyUpdateShare,
        IdWrites idWrites,
        Optional<Double> tenantsAffected,
        ShardLoad load,
        Optional<String> assumedRising) {
    static Measures of(
            ShardKey key, Dataset data, Scenario scenario, IndexedLookups lookups, Optional<String> assumedRising) {
        SortedKeys keys = new SortedKeys(key, data.sample().documents());
        Growth growth = Growth.simulate(key, ObservedInserts.sampleFor(key, data, scenario.shards()), keys, scenario);
        List<FieldPath> paths = key.fields().stream().map(FieldPath::of).toList();
        QueryRouting routing =
                QueryRouting.of(growth.table(), data.collection(), data.queries(), lookups, scenario.shards());
        double keyUpdateShare =
                share(data.queries(), query -> query.write() && paths.stream().anyMatch(query::modifies));
        IdWrites idWrites = IdWrites.of(key, data, scenario.target());
        return new Measures(
                key,
                ValueStatistics.of(key, data.sample(), keys, scenario),
                growth,
                routing,
                keyUpdateShare,
                idWrites,
                scenario.tenant().map(tenant -> tenantsAffected(tenant, data.sample(), keys, growth.table())),
                ShardLoad.of(key, growth, routing.all(), keyUpdateShare, idWrites, data, scenario.shards()),
                assumedRising);
    }

    public double largestDataShare() {
        return Collections.max(growth.dataShares());
    }

    private static double share(List<Query> queries, Predicate<Query> test) {
        return (double) queries.stream().filter(test).count() / Math.max(1, queries.size());
    }

    private static double tenantsAffected(FieldPath field, Sample sample, SortedKeys keys, RoutingTable table) {
        Map<BsonValue, BitSet> shardsByTenant = new TreeMap<>(ValueOrder.ORDER);
        for (int i = 0; i < keys.size(); i++) {
            BsonValue tenant = sample.documents().get(i).get(field);
            if (!tenant.isNull()) {
                shardsByTenant
                        .computeIfAbsent(tenant, _ -> new BitSet())
                        .set(Growth.shardNumber(table.ownerOf(keys.keyOf(i))));
            }
        }
        return shardsByTenant.values().stream()
                        .mapToInt(BitSet::cardinality)
                        .average()
                        .orElse(0)
                / table.shards().size();
    }
}
