package io.ostraka.lab.report;

import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.plan.DatabasePlan;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Renders a report for a terminal. */
@NullMarked
public final class TextPage implements Page {

    private static final int WIDTH = 110;

    private final StringBuilder out = new StringBuilder();

    private TextPage() {}

    public static String render(Report report) {
        TextPage page = new TextPage();
        report.writeTo(page);
        return page.out.toString();
    }

    @Override
    public void title(String title, String summary) {
        wrap("", summary);
    }

    @Override
    public void headline(String text) {}

    @Override
    public void warnings(List<String> items) {
        list("Check the input", items);
    }

    @Override
    public void picture(DatabasePlan plan) {}

    @Override
    public void charts(String heading, Analysis analysis, List<Candidate> candidates) {}

    @Override
    public void paragraph(String text) {
        wrap("  ", text);
    }

    @Override
    public void commands(List<String> lines) {
        out.append('\n');
        lines.forEach(line -> out.append(("    " + line).stripTrailing()).append('\n'));
    }

    @Override
    public void list(String heading, List<String> items) {
        if (!items.isEmpty()) {
            section(heading);
            items.forEach(item -> wrap("  - ", item));
        }
    }

    @Override
    public void section(String heading) {
        out.append('\n').append(heading).append('\n');
    }

    private void wrap(String prefix, String text) {
        String rest = prefix + text;
        while (rest.length() > WIDTH && rest.lastIndexOf(' ', WIDTH) > prefix.length()) {
            int end = rest.lastIndexOf(' ', WIDTH);
            out.append(rest, 0, end).append('\n');
            rest = " ".repeat(prefix.length()) + rest.substring(end + 1);
        }
        out.append(rest).append('\n');
    }

    @Override
    public void table(Table table) {
        if (table.isEmpty()) {
            return;
        }
        section(table.title());
        int[] widths = IntStream.range(0, table.rows().getFirst().size())
                .map(column -> table.rows().stream()
                        .mapToInt(row -> row.get(column).length())
                        .max()
                        .orElseThrow())
                .toArray();
        for (List<String> row : table.rows()) {
            StringBuilder line = new StringBuilder();
            for (int column = 0; column < widths.length; column++) {
                String padding = " ".repeat(widths[column] - row.get(column).length());
                line.append("  ")
                        .append(
                                table.textColumns().contains(column)
                                        ? row.get(column) + padding
                                        : padding + row.get(column));
            }
            out.append(line.toString().stripTrailing()).append('\n');
        }
    }
}
