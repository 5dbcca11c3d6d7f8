package io.ostraka.command.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.operation.Tenant;
import java.util.Map;
import java.util.Set;
import org.bson.BsonInt32;
import org.junit.jupiter.api.Test;

class TenantUsageTest {
    private final TenantUsage usage = new TenantUsage();

    private static Tenant tenant(int id) {
        return Tenant.require("d", new BsonInt32(id));
    }

    @Test
    void theLargestOfManyTenantsAreKeptInBoundedMemory() {
        for (int i = 0; i < 200_000; i++) {
            usage.add(tenant(i), 10, 0);
            if (i > 100_000 && i % 100 == 0) {
                usage.add(tenant(-1), 0, 0);
            }
            if (i == 150_000) {
                usage.add(tenant(-2), 1_000, 0);
            }
        }
        TenantUsage.Report report = usage.report(Set.of("d"), 0);
        assertThat(report.amounts()).hasSizeLessThanOrEqualTo(TenantUsage.MAX_TENANTS);
        assertThat(report.largest(1)).containsExactlyInAnyOrder(tenant(-1), tenant(-2));
        assertThat(report.estimated()).isTrue();
    }

    @Test
    void aReportCoversTwoPeriods() {
        usage.add(tenant(1), 5, 0);
        usage.add(tenant(1), 7, TenantUsage.PERIOD_NANOS);
        TenantUsage.Report both = TenantUsage.Report.parse(
                usage.report(Set.of("d"), TenantUsage.PERIOD_NANOS).toBson());
        assertThat(both).isEqualTo(new TenantUsage.Report(Map.of(tenant(1), new TenantUsage.Amount(2, 12)), false));
        assertThat(usage.report(Set.of("other"), TenantUsage.PERIOD_NANOS).amounts())
                .isEmpty();
        assertThat(usage.report(Set.of("d"), 3 * TenantUsage.PERIOD_NANOS).amounts())
                .isEmpty();
    }
}
