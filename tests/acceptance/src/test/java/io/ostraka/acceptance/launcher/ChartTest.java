package io.ostraka.acceptance.launcher;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The Helm chart changes a running cluster without a failed write. */
@Tag("long")
class ChartTest extends DeploymentChecks {
    @ParameterizedTest
    @ValueSource(strings = {"chart", "gitops", "move"})
    void passes(String check) throws Exception {
        run(check);
    }
}
