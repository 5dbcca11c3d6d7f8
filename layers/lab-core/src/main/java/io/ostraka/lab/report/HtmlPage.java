package io.ostraka.lab.report;

import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.plan.DatabasePlan;
import io.ostraka.lab.simulation.Growth;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Renders a report as one offline page, with the console's style sheet. All text passes through {@link #html}. */
@NullMarked
public final class HtmlPage implements Page {
    private static final String STYLE_SHEET = "/io/ostraka/console/web/style.css";
    private static final String SCRIPT = """
   for (const button of document.querySelectorAll(".command button")) {
     button.onclick = () => {
       getSelection().selectAllChildren(button.previousSibling);
       button.textContent = document.execCommand("copy") ? "Copied" : "Press Ctrl+C";
     };
   }
   """;
    private static final int MAX_DRAWN_SHAPES = 5;

    private final StringBuilder out = new StringBuilder();

    private HtmlPage() {}

    public static String render(Report report) {
        HtmlPage page = new HtmlPage();
        report.writeTo(page);
        return page.out
                .append("</section></main><script>" + SCRIPT + "</script></body></html>\n")
                .toString();
    }

    @Override
    public void title(String title, String summary) {
        try (InputStream style = Objects.requireNonNull(HtmlPage.class.getResourceAsStream(STYLE_SHEET), STYLE_SHEET)) {
            String hash = Base64.getEncoder()
                    .encodeToString(
                            MessageDigest.getInstance("SHA-256").digest(SCRIPT.getBytes(StandardCharsets.UTF_8)));
            out.append(
                            "<!DOCTYPE html><html lang=en><head><meta charset=utf-8><meta name=viewport content='width=device-width, initial-scale=1'>")
                    .append(
                            "<meta http-equiv=Content-Security-Policy content=\"default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-"
                                    + hash + "'\">")
                    .append("<style>" + new String(style.readAllBytes(), StandardCharsets.UTF_8) + "</style>");
        } catch (IOException | NoSuchAlgorithmException e) {
            throw new IllegalStateException("cannot build the page's head", e);
        }
        element("title", "", title);
        out.append("</head><body><header><span class=brand>Ostraka</span>");
        element("h1", "", title);
        out.append("</header><main class=report><section>");
        element("p", " class=muted", summary);
    }

    @Override
    public void section(String heading) {
        out.append("</section>\n<section class=card>");
        element("h2", "", heading);
    }

    @Override
    public void headline(String text) {
        element("code", " class=headline", text);
    }

    @Override
    public void warnings(List<String> items) {
        if (!items.isEmpty()) {
            out.append("</section>\n<section class='card problem warning'>");
            element("h2", "", "Check the input");
            items.forEach(this::paragraph);
        }
    }

    @Override
    public void picture(DatabasePlan plan) {
        out.append("</section>\n<section class=stack>").append(PlanPicture.draw(plan));
    }

    @Override
    public void paragraph(String text) {
        element("p", "", text);
    }

    @Override
    public void commands(List<String> lines) {
        out.append("<div class=command>");
        element("code", "", String.join("\n", lines));
        out.append("<button>Copy</button></div>");
    }

    @Override
    public void list(String heading, List<String> items) {
        if (!items.isEmpty()) {
            section(heading);
            items.forEach(this::paragraph);
        }
    }

    @Override
    public void table(Table table) {
        if (table.isEmpty()) {
            return;
        }
        section(table.title());
        startTable(table.rows().getFirst());
        for (List<String> row : table.rows().subList(1, table.rows().size())) {
            out.append("<tr>");
            row.forEach(cell -> element("td", "", cell));
        }
        out.append("</table></div>");
    }

    private void startTable(List<String> header) {
        out.append("<div class=scroll><table><tr>");
        header.forEach(cell -> element("th", "", cell));
    }

    @Override
    public void charts(String heading, Analysis analysis, List<Candidate> candidates) {
        section(heading);
        out.append("<div class='row muted'>");
        for (ScoreParts.Part part : ScoreParts.of(candidates.getFirst())) {
            out.append("<span><span class=dot style='background:var(--" + part.id() + ")'></span>");
            element("span", "", part.label());
            out.append("</span>");
        }
        out.append("</div>");
        startTable(List.of("Key", "Score", "Points kept and lost", "Inserts on the busiest shard, oldest to latest"));
        for (Candidate candidate : candidates) {
            out.append("<tr>");
            element("td", "", candidate.name());
            element("td", "", String.valueOf(Math.round(candidate.score())));
            out.append("<td><div class='bar points'>");
            ScoreParts.of(candidate).forEach(part -> segment(part.points() / 100, part.id()));
            out.append("</div><td>");
            insertHistory(candidate.measures().growth());
        }
        out.append("</table></div>");
        if (!analysis.data().queries().isEmpty()) {
            targeting(analysis, candidates);
        }
    }

    private void segment(double share, String color) {
        out.append(String.format(
                Locale.ROOT, "<span style='width:%.1f%%;background:var(--%s)'></span>", 100 * share, color));
    }

    private void insertHistory(Growth growth) {
        List<List<Double>> periods = growth.insertShares();
        out.append(
                "<div class=row><svg class=periods role=img aria-label='Share by period' preserveAspectRatio=none viewBox='0 0 "
                        + periods.size() + " 1'>");
        for (int period = 0; period < periods.size(); period++) {
            double share = Collections.max(periods.get(period));
            out.append(String.format(
                    Locale.ROOT, "<rect x='%d' y='%.2f' width='0.85' height='%.2f'/>", period, 1 - share, share));
        }
        out.append("</svg>");
        element(
                "span",
                " class=muted",
                "worst " + Formats.percent(growth.worstInsertShare()) + ", latest "
                        + Formats.percent(growth.latestInsertShare()));
        out.append("</div>");
    }

    private void targeting(Analysis analysis, List<Candidate> candidates) {
        startTable(Stream.concat(
                        Stream.of("Shards reached by", "Share"),
                        candidates.stream().map(Candidate::name))
                .toList());
        candidates.getFirst().measures().routing().shapes().entrySet().stream()
                .limit(MAX_DRAWN_SHAPES)
                .forEach(shape -> {
                    out.append("<tr>");
                    element("td", "", Formats.excerpt(shape.getKey()));
                    element(
                            "td",
                            "",
                            Formats.percent((double) shape.getValue().count()
                                    / analysis.data().queries().size()));
                    for (Candidate candidate : candidates) {
                        double shards = Objects.requireNonNull(
                                        candidate.measures().routing().shapes().get(shape.getKey()))
                                .meanShards();
                        out.append("<td>" + Formats.decimal(shards) + "<div class=bar>");
                        segment(shards / analysis.scenario().shards(), shards < 1.5 ? "kept" : "scatter");
                        out.append("</div>");
                    }
                });
        out.append("</table></div>");
    }

    private void element(String tag, String attributes, String text) {
        out.append(html(tag, attributes, text));
    }

    /** Returns an element with escaped text. The attributes must not come from the input. */
    static String html(String tag, String attributes, String text) {
        return "<" + tag + attributes + ">"
                + text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;") + "</" + tag + ">";
    }
}
