package io.ostraka.query.plan;

import io.ostraka.query.index.IndexDefinition;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** A plan in one line, as logs and the profiler show it: how it comes to its records. */
public final class PlanSummary {
    private PlanSummary() {}

    /** The leaves, each once: {@code IXSCAN { a: 1 }, IXSCAN { b: 1 }}. */
    public static String of(PlanNode plan) {
        Set<String> leaves = new LinkedHashSet<>();
        collect(plan, false, leaves);
        return String.join(", ", leaves);
    }

    private static void collect(PlanNode node, boolean counts, Set<String> leaves) {
        switch (node) {
            case PlanNode.RandomRecords _ -> leaves.add("MULTI_ITERATOR");
            case PlanNode.ColumnScan _ -> leaves.add("COLUMN_SCAN");
            case PlanNode.Eof _ -> leaves.add("EOF");
            case PlanNode.CollectionScan _ -> leaves.add("COLLSCAN");
            case PlanNode.IdLookup _ -> leaves.add("IDHACK");
            case PlanNode.IndexScan scan -> leaves.add((counts ? "COUNT_SCAN " : "IXSCAN ") + keys(scan.index()));
            case PlanNode.DistinctScan scan ->
                leaves.add("DISTINCT_SCAN " + keys(scan.keys().index()));
            case PlanNode.GeoNear near -> leaves.add("GEO_NEAR " + keys(near.index()));
            case PlanNode.TextMatch match -> {
                leaves.add("TEXT_MATCH");
                collect(match.input(), false, leaves);
            }
            case PlanNode.Count(var input) -> collect(input, true, leaves);
            default -> node.children().forEach(child -> collect(child, false, leaves));
        }
    }

    private static String keys(IndexDefinition index) {
        List<String> parts = new ArrayList<>();
        index.keyPattern().toBson().forEach((field, kind) -> {
            String text = kind.isString()
                    ? '"' + kind.asString().getValue() + '"'
                    : Long.toString(kind.asNumber().longValue());
            parts.add(field + ": " + text);
        });
        return "{ " + String.join(", ", parts) + " }";
    }

    /** Whether it sorts rows itself. */
    public static boolean sorts(PlanNode plan) {
        for (PlanNode child : plan.children()) {
            if (sorts(child)) {
                return true;
            }
        }
        return plan instanceof PlanNode.Sort;
    }
}
