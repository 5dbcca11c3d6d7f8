package io.ostraka.router.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.operation.Tenant;
import java.util.List;
import java.util.Set;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class TenantShapesTest {
    private static final Set<String> DATABASES = Set.of("d");

    private static TenantShapes.Source source(int tenant, String command) {
        return new TenantShapes.Source(
                Tenant.require("d", new BsonInt32(tenant)),
                new QueryCosts.Shape("d.c", command, "{k: ?}", command),
                "shop",
                "");
    }

    @Test
    void theCostliestShapeIsThatOfAllRoutersAndBothGenerations() {
        TenantShapes first = new TenantShapes();
        TenantShapes second = new TenantShapes();
        first.add(source(1, "find"), 2);
        first.startGeneration();
        first.add(source(1, "find"), 2);
        first.add(source(1, "update"), 5);
        second.add(source(1, "find"), 2);

        assertThat(TenantShapes.costliest(List.of(first.report(DATABASES), second.report(DATABASES))))
                .containsValue(new TenantShapes.Cost(source(1, "find"), 6));
        assertThat(TenantShapes.costliest(List.of(first.report(Set.of("other")))))
                .isEmpty();
        assertThat(new TenantShapes.Cost(source(1, "update"), 5).describe()).doesNotContainKey("rejectCommand");
    }

    @Test
    void aCostlySourceOutlastsManyCheapOnes() {
        TenantShapes shapes = new TenantShapes();
        shapes.add(source(-1, "find"), 1_000);
        for (int tenant = 0; tenant < 5 * TenantShapes.MAX_ENTRIES; tenant++) {
            shapes.add(source(tenant, "find"), 1);
        }

        assertThat(TenantShapes.costliest(List.of(shapes.report(DATABASES))))
                .hasSizeLessThanOrEqualTo(TenantShapes.MAX_ENTRIES)
                .containsKey(source(-1, "find").tenant());
    }
}
