package io.ostraka.lab.plan;

import io.ostraka.core.placement.Namespace;
import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.model.Scenario;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * How to shard a database.
 *
 * @param scenario its size is that of the whole database
 * @param sharded each colocated collection follows its leader
 * @param unchanged the collections to leave as they are, with the reasons
 * @param unplanned those of them that may be sharded already, and must keep their placement in a sync
 * @param zoning the zones that the user asked for, or else a proposal that the script does not apply
 * @param provisional whether a shard's log gave the workload of any collection, including an unchanged one
 */
@NullMarked
public record DatabasePlan(
        String database,
        Scenario scenario,
        List<ShardedCollection> sharded,
        Map<String, String> unchanged,
        Set<String> unplanned,
        Locality locality,
        Optional<Zoning> zoning,
        boolean provisional,
        List<String> inputWarnings,
        List<String> notes) {

    /** A collection to shard, and its share of the database's operations. */
    public record ShardedCollection(
            Analysis analysis,
            KeyChoice choice,
            Optional<Namespace> colocateWith,
            boolean zoned,
            double operationShare,
            Before before) {
        public Namespace namespace() {
            return analysis.data().collection().namespace();
        }
    }

    /** A collection's {@link KeyChoice#load} and its share of data on the fullest shard, under its current key. */
    public record Before(double load, double largestDataShare) {
        static final Before UNSHARDED = new Before(1, 1);
    }

    /** How many logged operations span shards under the plan, and under the same keys without colocation. */
    public record Count(long total, long acrossShards, long withoutColocation) {}

    /** The effect of the plan on operations that use several documents. */
    public record Locality(Count joins, Count transactions, boolean partialTransactions) {}
}
