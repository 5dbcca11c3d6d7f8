package io.ostraka.query.plan;

import static io.ostraka.core.error.ErrorCode.NO_QUERY_EXECUTION_PLANS;

import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.geo.Near;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.run.Metadata;
import java.util.List;

/** Plans of a query for what is near: by an index on the place that is asked for. */
final class PlacePlans {
    private final FindQuery query;
    private final IndexCandidates candidates;
    private final PlanEnd end;

    PlacePlans(FindQuery query, IndexCandidates candidates, PlanEnd end) {
        this.query = query;
        this.candidates = candidates;
        this.end = end;
    }

    /** The one plan. */
    PlanNode plan(Filter.Field field) {
        Near near = ((ValueTest.IsNear) field.test()).near();
        PlanNode found = null;
        for (PlannedIndex index : query.hint().filter(hint -> !hint.isEmpty()).isPresent()
                ? List.of(candidates.hinted(query.hint().get()))
                : candidates.indexes()) {
            IndexDefinition definition = index.definition();
            boolean usable = !definition.hidden() && candidates.coversFilter(index);
            for (int i = 0; i < definition.fields().size() && usable; i++) {
                IndexField part = definition.fields().get(i);
                boolean sphere = part.kind() == IndexField.Kind.SPHERE;
                boolean fits = part.isGeo()
                        && part.path().equals(field.path())
                        && (sphere ? near.onSphere() : near.unit() != Near.Unit.METRES);
                if (fits && (found == null || sphere)) {
                    found = new PlanNode.GeoNear(
                            definition,
                            candidates.boundsOfPlaces(index),
                            i,
                            field.path(),
                            near,
                            query.filter(),
                            query.metadata().contains(Metadata.GEO_NEAR_DISTANCE));
                }
            }
        }
        if (found == null) {
            throw NO_QUERY_EXECUTION_PLANS.because(
                    "error processing query: GEONEAR field=%2$s planner returned error :: caused by :: unable to find index for $geoNear"
                            + " query: create a %s index on '%s'",
                    near.unit() == Near.Unit.PLANE ? "2d" : "2dsphere", field.path());
        }
        return end.finish(end.owned(found), query.sort().isEmpty());
    }
}
