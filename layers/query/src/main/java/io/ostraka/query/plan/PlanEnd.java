package io.ostraka.query.plan;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.sort.SortPattern;
import java.util.Optional;
import java.util.Set;

/** What every plan ends with: what is not owned is left out, the order, the part that is wanted of the rows. */
final class PlanEnd {
    private final FindQuery query;
    private final Optional<Set<FieldPath>> shardKey;

    /** @param shardKey the key's fields if documents this shard does not own must be left out */
    PlanEnd(FindQuery query, Optional<Set<FieldPath>> shardKey) {
        this.query = query;
        this.shardKey = shardKey;
    }

    /** Leaves out what is not owned. */
    PlanNode owned(PlanNode node) {
        return shardKey.isPresent() ? new PlanNode.ShardingFilter(node) : node;
    }

    /**
     * The rest of the plan.
     *
     * @param sorted whether rows come in the order that is asked for
     */
    PlanNode finish(PlanNode node, boolean sorted) {
        PlanNode plan = node;
        if (!sorted && !query.countOnly()) {
            plan = sorted(plan);
        }
        if (query.skip() > 0) {
            plan = plan instanceof PlanNode.Fetch(var entries, var filter) && filter.isEverything()
                    ? new PlanNode.Fetch(new PlanNode.Skip(entries, query.skip()), filter)
                    : new PlanNode.Skip(plan, query.skip());
        }
        if (query.limit() > 0) {
            plan = new PlanNode.Limit(plan, query.limit());
        }
        if (query.countOnly()) {
            return new PlanNode.Count(plan);
        }
        if (query.projection().isPresent() && !(node instanceof PlanNode.Eof)) {
            plan = new PlanNode.Project(plan, query.projection().get(), isCovered(plan), query.filter(), sortKeys());
        }
        return plan;
    }

    /** Sorts the rows, and keeps those that the skip and the limit need. */
    PlanNode sorted(PlanNode node) {
        long needed = query.limit() == 0 ? 0 : query.limit() + query.skip();
        return new PlanNode.Sort(node, query.sort(), Math.max(0, needed));
    }

    private Optional<SortPattern> sortKeys() {
        return query.metadata().contains(Metadata.SORT_KEY) ? Optional.of(query.sort()) : Optional.empty();
    }

    private static boolean isCovered(PlanNode node) {
        return node instanceof PlanNode.IndexScan scan
                ? scan.covered()
                : !(node instanceof PlanNode.Fetch) && node.children().stream().anyMatch(PlanEnd::isCovered);
    }
}
