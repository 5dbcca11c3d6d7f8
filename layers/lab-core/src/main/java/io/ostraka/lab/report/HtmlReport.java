package io.ostraka.lab.report;

import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Verification;
import io.ostraka.lab.simulation.Growth;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Renders an analysis as one page without scripts or external resources. All text passes through {@link #element}. */
@NullMarked
public final class HtmlReport {
    private static final String HEAD = """
            <!DOCTYPE html>
            <html lang="en"><head><meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
            <title>Shard key report</title>
            <style>
            body { font: 15px/1.5 system-ui, sans-serif; color: #1f2933; background: #fff;
                   max-width: 72rem; margin: 2rem auto; padding: 0 1rem; overflow-wrap: break-word; }
            h2 { margin-top: 2rem; } h3, h4 { margin: .5rem 0; font-size: 1em; }
            pre { background: #f2f4f7; padding: 1rem; white-space: pre-wrap; }
            .scroll { overflow-x: auto; } table { border-collapse: collapse; }
            th, td { padding: .2rem .6rem; border-bottom: 1px solid #dde2e8; text-align: right; }
            .text { text-align: left; }
            .cards { display: grid; gap: 1rem; align-items: start;
                     grid-template-columns: repeat(auto-fill, minmax(min(28rem, 100%), 1fr)); }
            section { border: 1px solid #dde2e8; border-radius: 6px; padding: .5rem 1rem; }
            summary { cursor: pointer; } svg { font-size: 11px; } .scale span { padding: .2rem .8rem; }
            </style></head><body>
            """;
    private static final int LABEL_WIDTH = 52;
    private static final int PLOT_WIDTH = 448;
    private static final int ROW_HEIGHT = 16;

    private final StringBuilder out = new StringBuilder(HEAD);
    private final Analysis analysis;

    private HtmlReport(Analysis analysis) {
        this.analysis = analysis;
    }

    public static String render(Analysis analysis, List<Verification> verifications) {
        HtmlReport page = new HtmlReport(analysis);
        page.element("h1", "", "Shard key report");
        page.element("p", "", Advice.summary(analysis));
        page.element("h2", "", "Recommendation");
        Advice.explanation(analysis).forEach(sentence -> page.element("p", "", sentence));
        if (!analysis.candidates().isEmpty()) {
            page.element(
                    "pre",
                    "",
                    String.join(
                            "\n",
                            Advice.commands(analysis, analysis.candidates().getFirst())));
            page.table("h2", Table.ranking(analysis));
            page.element("p", "", TextReport.LEGEND);
            page.cards();
        }
        page.table("h2", Table.rejected(analysis));
        for (Verification verification : verifications) {
            page.table("h2", Table.verification(verification));
            page.list(verification.notes());
        }
        if (!analysis.notes().isEmpty()) {
            page.element("h2", "", "Limits of this analysis");
        }
        page.list(analysis.notes());
        return page.out.append("</body></html>\n").toString();
    }

    private void cards() {
        element("h2", "", "Inserts by shard over time");
        out.append("<p class=\"scale\">Share of a period's inserts: ");
        for (double share : List.of(0.0, 1.0 / analysis.scenario().shards(), 0.75, 1.0)) {
            element(
                    "span",
                    " style=\"background:" + color(share) + (share > 0.5 ? ";color:#fff\"" : "\""),
                    Formats.percent(share));
        }
        out.append("</p><div class=\"cards\">");
        for (Candidate candidate : Table.shown(analysis)) {
            out.append("<section>");
            element("h3", "", (analysis.candidates().indexOf(candidate) + 1) + ". " + candidate.name());
            heatMap(candidate.measures().growth().insertShares());
            list(candidate.problems().stream().map(Candidate.Cost::explanation).toList());
            out.append("<details><summary>Measures and queries</summary>");
            table("h4", Table.measures(analysis, candidate));
            table("h4", Table.shapes(candidate));
            out.append("</details></section>\n");
        }
        out.append("</div>");
    }

    private void heatMap(List<List<Double>> periods) {
        int shards = analysis.scenario().shards();
        double cellWidth = (double) PLOT_WIDTH / periods.size();
        out.append(String.format(
                Locale.ROOT,
                "<svg role=\"img\" aria-label=\"Heat map of inserts\" viewBox=\"0 0 %d %d\">",
                LABEL_WIDTH + PLOT_WIDTH,
                (shards + 1) * ROW_HEIGHT));
        for (int shard = 0; shard < shards; shard++) {
            label(0, shard, "start", Growth.shardId(shard).name());
            for (int period = 0; period < periods.size(); period++) {
                double share = periods.get(period).get(shard);
                out.append(String.format(
                        Locale.ROOT,
                        "<rect x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\" fill=\"%s\">",
                        LABEL_WIDTH + period * cellWidth,
                        shard * ROW_HEIGHT,
                        cellWidth - 1,
                        ROW_HEIGHT - 1,
                        color(share)));
                element("title", "", Formats.percent(share));
                out.append("</rect>");
            }
        }
        label(
                LABEL_WIDTH,
                shards,
                "start",
                "at " + Formats.bytes(analysis.scenario().bytes() / 2.0));
        label(
                LABEL_WIDTH + PLOT_WIDTH,
                shards,
                "end",
                "at " + Formats.bytes((double) analysis.scenario().bytes()));
        out.append("</svg>");
    }

    private void label(int x, int row, String anchor, String text) {
        element(
                "text",
                String.format(
                        Locale.ROOT, " x=\"%d\" y=\"%d\" text-anchor=\"%s\"", x, (row + 1) * ROW_HEIGHT - 4, anchor),
                text);
    }

    private static String color(double share) {
        return String.format(Locale.ROOT, "hsl(%.0f 85%% %.0f%%)", 45 * (1 - share), 97 - 65 * Math.pow(share, 0.75));
    }

    private void table(String heading, Table table) {
        if (table.isEmpty()) {
            return;
        }
        element(heading, "", table.title());
        out.append("<div class=\"scroll\"><table>");
        String cell = "th";
        for (List<String> row : table.rows()) {
            out.append("<tr>");
            for (int column = 0; column < row.size(); column++) {
                element(cell, table.textColumns().contains(column) ? " class=\"text\"" : "", row.get(column));
            }
            out.append("</tr>\n");
            cell = "td";
        }
        out.append("</table></div>");
    }

    private void list(List<String> items) {
        out.append("<ul>");
        items.forEach(item -> element("li", "", item));
        out.append("</ul>");
    }

    /** Appends an element with escaped text. The attributes must not come from the input. */
    private void element(String tag, String attributes, String text) {
        String escaped = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
        out.append("<" + tag + attributes + ">" + escaped + "</" + tag + ">");
    }
}
