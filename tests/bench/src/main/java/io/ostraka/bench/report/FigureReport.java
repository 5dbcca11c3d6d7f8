package io.ostraka.bench.report;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Presents figures as a Markdown table and as an SVG bar chart of their ratios. */
@NullMarked
public final class FigureReport {
    private static final int WIDTH = 900;
    private static final int ROW_HEIGHT = 22;
    private static final int TOP = 56;
    private static final int LABEL_WIDTH = 440;
    private static final int AXIS = 665;
    private static final int LONGEST_BAR = 175;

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

    /** The scale is logarithmic, so that half and twice the speed get bars of equal length. */
    public String plot() {
        double largest = figures.stream()
                .mapToDouble(figure -> Math.abs(Math.log(figure.ratio())))
                .reduce(Math.log(2), Math::max);
        int height = TOP + ROW_HEIGHT * figures.size() + 10;
        StringBuilder svg = new StringBuilder(String.format(
                Locale.ROOT,
                "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif' font-size='13'>%n"
                        + "<rect width='100%%' height='100%%' fill='white'/>%n",
                WIDTH,
                height));
        svg.append(text(WIDTH / 2, 20, "middle", title + "; ratios on a logarithmic scale"));
        svg.append(text(AXIS - 10, TOP - 10, "end", "MongoDB is better"));
        svg.append(text(AXIS + 10, TOP - 10, "start", "Ostraka is better"));
        int y = TOP;
        for (Figure figure : figures.stream()
                .sorted(Comparator.comparingDouble(Figure::ratio).reversed())
                .toList()) {
            svg.append(bar(figure, y, (int) Math.round(LONGEST_BAR * Math.log(figure.ratio()) / largest)));
            y += ROW_HEIGHT;
        }
        return svg.append(
                        String.format(Locale.ROOT, "<path d='M%d %dV%d' stroke='black'/>%n</svg>%n", AXIS, TOP - 22, y))
                .toString();
    }

    private static String bar(Figure figure, int y, int length) {
        boolean better = figure.ratio() >= 1;
        return text(LABEL_WIDTH, y + 14, "end", figure.name())
                + String.format(
                        Locale.ROOT,
                        "<rect x='%d' y='%d' width='%d' height='16' fill='%s'/>%n",
                        AXIS + Math.min(0, length),
                        y + 2,
                        Math.abs(length),
                        better ? "#2166ac" : "#d6604d")
                + text(
                        AXIS + length + (better ? 5 : -5),
                        y + 14,
                        better ? "start" : "end",
                        String.format(Locale.ROOT, "%.2f", figure.ratio()));
    }

    private static String text(int x, int y, String anchor, String content) {
        return String.format(
                Locale.ROOT,
                "<text x='%d' y='%d' text-anchor='%s'>%s</text>%n",
                x,
                y,
                anchor,
                content.replace("&", "&amp;").replace("<", "&lt;"));
    }
}
