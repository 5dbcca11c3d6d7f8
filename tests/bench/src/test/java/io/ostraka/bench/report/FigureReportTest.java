package io.ostraka.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.StringReader;
import java.util.List;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.xml.sax.InputSource;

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

    @Test
    void reciprocalRatiosGetEqualBarsOnOppositeSides() throws XPathExpressionException {
        String better = "//*[@height = 16][1]";
        String worse = "//*[@height = 16][2]";
        assertThat(inPlot(better + "/@width")).isEqualTo(inPlot(worse + "/@width"));
        assertThat(inPlot(better + "/@x - " + worse + "/@x")).isEqualTo(inPlot(worse + "/@width"));
        assertThat(inPlot(worse + "/preceding-sibling::*[1]")).isEqualTo("Start & stop < 1");
    }

    private String inPlot(String expression) throws XPathExpressionException {
        return XPathFactory.newInstance()
                .newXPath()
                .evaluate(expression, new InputSource(new StringReader(report.plot())));
    }
}
