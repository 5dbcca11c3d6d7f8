package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks how the cost of each operation grows with a cluster. It counts messages, bytes and log entries in a small simulated
 * cluster, and in one that is larger in a single {@link Dimension}. A cell fails if the cost grows faster than its
 * {@link Growth}, and also if a lower order would do.
 */
@Tag("long")
class ShardCountTest {
    /**
     * {@code 1} is constant and {@code n} is linear. {@code bytes} is linear only in the size of messages and log entries.
     * {@code log bytes} is linear only in the size of log entries, because a shard logs all its ranges when one of them changes.
     * One collection's balancer status needs the sizes of all collections, because a shard's load is their sum.
     * After a shard's failover, its splitter reads the routing of each collection in its next round. That is not counted.
     */
    private static final String TABLE = """
            operation                        | shards | chunks    | collections | zone ranges | sessions | streams | routers
            idling                           | n      | 1         | bytes       | 1           | 1        | 1       | n
            find by key                      | 1      | 1         | 1           | 1           | 1        | 1       | 1
            insert                           | 1      | 1         | 1           | 1           | 1        | 1       | 1
            insert with a numeric _id        | 1      | 1         | 1           | 1           | 1        | 1       | 1
            update by key                    | 1      | 1         | 1           | 1           | 1        | 1       | 1
            broadcast read                   | n      | 1         | 1           | 1           | 1        | 1       | 1
            transaction on two shards        | 1      | 1         | 1           | 1           | 1        | 1       | 1
            split                            | 1      | 1         | 1           | 1           | 1        | 1       | 1
            first migration                  | 1      | log bytes | 1           | 1           | bytes    | n       | 1
            repeated migration               | 1      | log bytes | 1           | 1           | 1        | n       | 1
            snapshot read across a migration | 1      | 1         | 1           | 1           | 1        | 1       | 1
            updateMany meets a migration     | n      | 1         | 1           | 1           | 1        | 1       | 1
            balancerCollectionStatus         | n      | 1         | bytes       | 1           | 1        | 1       | 1
            balancer round                   | n      | 1         | bytes       | 1           | 1        | 1       | 1
            console, overview                | n      | 1         | bytes       | 1           | 1        | 1       | n
            console, collection tabs         | n      | 1         | 1           | bytes       | 1        | 1       | 1
            console, other tabs              | n      | 1         | bytes       | 1           | 1        | bytes   | n
            router start                     | bytes  | bytes     | 1           | 1           | 1        | 1       | 1
            shard failover                   | 1      | bytes     | bytes       | 1           | 1        | 1       | 1
            config failover                  | n      | 1         | bytes       | 1           | 1        | 1       | 1
            shardCollection                  | n      | 1         | 1           | 1           | 1        | 1       | 1
            resharding's switch              | n^2    | log bytes | 1           | log bytes   | 1        | n       | 1
            update during a resharding       | 1      | 1         | 1           | 1           | 1        | 1       | 1
            """;

    private static Map<String, Cost> smallCosts;

    @BeforeAll
    static void measureTheSmallCluster() {
        smallCosts = measure(Dimension::small);
    }

    @ParameterizedTest
    @EnumSource
    void eachCostGrowsAsDeclared(Dimension grown) {
        Map<String, Growth> declared = column(grown);
        Map<String, Cost> largeCosts = measure(each -> each == grown ? each.large() : each.small());
        assertThat(declared.keySet()).hasSameElementsAs(largeCosts.keySet());
        StringBuilder report = new StringBuilder(grown.small() + " and " + grown.large() + " " + grown.label() + ":\n");
        double ratio = (double) grown.large() / grown.small();
        List<String> differences = new ArrayList<>();
        declared.forEach((operation, growth) -> {
            Cost small = smallCosts.get(operation);
            Cost large = largeCosts.get(operation);
            report.append(String.format(
                    Locale.ROOT,
                    "  %-32s  %-9s  %-50s  %s\n",
                    operation,
                    growth.symbol(),
                    small.summary(),
                    large.summary()));
            String cell =
                    String.format(Locale.ROOT, "'%s' for %s, from %s to %s", growth.symbol(), operation, small, large);
            if (!growth.allows(small, large, ratio)) {
                differences.add("Grows faster than " + cell);
            } else if (!growth.isTight(small, large, ratio)) {
                differences.add("Grows more slowly than " + cell);
            }
        });
        System.out.print(report);
        assertThat(differences).as("the growth with %s", grown.label()).isEmpty();
    }

    private static Map<String, Growth> column(Dimension dimension) {
        List<List<String>> rows = TABLE.lines()
                .map(line -> Arrays.stream(line.split("\\|")).map(String::strip).toList())
                .toList();
        int column = rows.getFirst().indexOf(dimension.label());
        Map<String, Growth> cells = new LinkedHashMap<>();
        rows.stream().skip(1).forEach(row -> cells.put(row.getFirst(), Growth.parse(row.get(column))));
        return cells;
    }

    private static Map<String, Cost> measure(ToIntFunction<Dimension> sizes) {
        Map<String, Cost> costs = new LinkedHashMap<>();
        World.run(1, sizes.applyAsInt(Dimension.SHARDS), 0, (world, network) -> {
            try (SizedCluster cluster = new SizedCluster(world, network, sizes)) {
                costs.putAll(new MeasuredOperations(world, cluster, new CostMeter(world, network)).run());
            }
        });
        return costs;
    }
}
