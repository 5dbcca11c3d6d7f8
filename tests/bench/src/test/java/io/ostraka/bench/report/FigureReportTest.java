package io.ostraka.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Only the long suite builds this module. */
@Tag("long")
class FigureReportTest {
    private final FigureReport report = new FigureReport(
            "One run",
            List.of(
                    Figure.cost("Start & stop < 1", "s", 4, 1),
                    Figure.rate("Joins by $lookup", "ops/s", 12_344, 3_086)));

    @Test
    void aRatioAboveOneMeansThatOstrakaIsBetter() {
        assertThat(report.table().lines())
                .endsWith(
                        "| Start & stop < 1 | s | 4.0 | 1.0 | 0.25 |",
                        "| Joins by `$lookup` | ops/s | 12,300 | 3,090 | 4.00 |");
    }
}
