package io.ostraka.node.view;

import io.ostraka.core.operation.VisibleFields;
import io.ostraka.core.path.FieldPath;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.pipeline.NeutralOrder;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.PlanNode;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Decides whether the order of a plan's rows shows a field that a view hides. */
@NullMarked
record PlanOrder(VisibleFields visible, FindQuery query, ReadableCollection collection) {
    private static final FieldPath ID = FieldPath.of("_id");

    boolean isNeutral(PlanNode plan) {
        return NeutralOrder.sortsBy(query.sort(), ID)
                || switch (plan) {
                    case PlanNode.Eof _, PlanNode.IdLookup _, PlanNode.RandomRecords _ -> true;
                    case PlanNode.CollectionScan _ ->
                        isRecordOrderNeutral() && (!collection.isClustered() || visible.contains(ID.text()));
                    case PlanNode.ColumnScan _ -> isRecordOrderNeutral();
                    case PlanNode.IndexScan scan -> isNeutral(scan.index(), scan.bounds());
                    case PlanNode.GeoNear near -> isNeutral(near.index(), near.bounds());
                    // The position of a row shows which branch matched it.
                    case PlanNode.Or _, PlanNode.SortMerge _, PlanNode.TextMatch _, PlanNode.DistinctScan _ -> false;
                    default -> plan.children().stream().allMatch(this::isNeutral);
                };
    }

    /** Entries with equal keys are in the order of their records. */
    private boolean isNeutral(IndexDefinition index, IndexBounds bounds) {
        for (int i = 0; i < bounds.over().size(); i++) {
            FieldPath path = bounds.over().get(i).path();
            if (!visible.contains(path.first())
                    && !bounds.fields().get(i).isPoint()
                    && !NeutralOrder.sortsBy(query.sort(), path)) {
                return false;
            }
            if (path.equals(ID)) {
                return true;
            }
        }
        return (index.unique() && index.isOrdered() && index.isComplete()) || isRecordOrderNeutral();
    }

    private boolean isRecordOrderNeutral() {
        return NeutralOrder.isNeutral(recordKey(collection), visible, query.filter(), query.sort(), query.collation());
    }

    /** Whether the order of the records follows only visible fields, whatever the query. */
    static boolean isRecordOrderVisible(ReadableCollection collection, VisibleFields visible) {
        return (!collection.isClustered() || visible.contains(ID.text()))
                && recordKey(collection).stream()
                        .allMatch(path -> visible.contains(FieldPath.of(path).first()));
    }

    private static List<String> recordKey(ReadableCollection collection) {
        return collection.order().map(order -> order.key().fields()).orElse(List.of());
    }
}
