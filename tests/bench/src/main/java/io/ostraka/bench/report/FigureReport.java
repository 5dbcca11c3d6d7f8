package io.ostraka.bench.report;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Presents figures as a Markdown table . */
@NullMarked
public final class FigureReport {
    private final String title;
    private final List<Figure> figures;

    public FigureReport(String title, List<Figure> figures) {
        this.title = title;
        this.figures = List.copyOf(figures);
    }

    public String table() {
        StringBuilder table = new StringBuilder(title)
                .append(".\n\n| Case | Unit | Ostraka | MongoDB | Ratio |\n|---|---|---|---|---|\n");
        for (Figure figure : figures) {
            table.append(String.format(
                    Locale.ROOT,
                    "| %s | %s | %s | %s | %.2f |%n",
                    figure.name().replaceAll("\\$\\w+", "`$0`"),
                    figure.unit(),
                    rounded(figure.ostraka()),
                    rounded(figure.mongodb()),
                    figure.ratio()));
        }
        return table.toString();
    }

    private static String rounded(double value) {
        BigDecimal digits = BigDecimal.valueOf(value).round(new MathContext(3));
        return String.format(Locale.ROOT, "%,." + Math.max(0, digits.scale()) + "f", digits);
    }
}
