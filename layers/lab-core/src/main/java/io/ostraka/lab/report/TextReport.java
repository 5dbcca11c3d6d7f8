package io.ostraka.lab.report;

import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.model.Verification;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Renders an analysis for a terminal. */
@NullMarked
public final class TextReport {
    static final String LEGEND =
            "Targeted: queries that reach one shard. Hot shard: inserts on the busiest shard at any time. Jumbo: data in chunks that cannot be split.";
    private static final int WIDTH = 110;

    private final StringBuilder out = new StringBuilder();

    private TextReport() {}

    public static String render(Analysis analysis, List<Verification> verifications) {
        TextReport report = new TextReport();
        report.paragraph("", Advice.summary(analysis));
        report.recommendation(analysis);
        report.table(Table.rejected(analysis));
        for (Verification verification : verifications) {
            report.table(Table.verification(verification));
            verification.notes().forEach(note -> report.paragraph("  ", note));
        }
        if (!analysis.notes().isEmpty()) {
            report.heading("Limits of this analysis");
        }
        analysis.notes().forEach(note -> report.paragraph("  - ", note));
        return report.out.toString();
    }

    private void recommendation(Analysis analysis) {
        if (!analysis.candidates().isEmpty()) {
            table(Table.ranking(analysis));
            out.append('\n');
            paragraph("  ", LEGEND);
        }
        heading("Recommendation");
        Advice.explanation(analysis).forEach(sentence -> paragraph("  ", sentence));
        analysis.candidates().stream().findFirst().ifPresent(best -> {
            out.append('\n');
            Advice.commands(analysis, best)
                    .forEach(command -> out.append("    ").append(command).append('\n'));
            table(Table.measures(analysis, best));
            table(Table.shapes(best));
        });
    }

    private void heading(String title) {
        out.append('\n').append(title).append('\n');
    }

    private void paragraph(String prefix, String text) {
        String rest = prefix + text;
        while (rest.length() > WIDTH && rest.lastIndexOf(' ', WIDTH) > prefix.length()) {
            int end = rest.lastIndexOf(' ', WIDTH);
            out.append(rest, 0, end).append('\n');
            rest = " ".repeat(prefix.length()) + rest.substring(end + 1);
        }
        out.append(rest).append('\n');
    }

    private void table(Table table) {
        if (table.isEmpty()) {
            return;
        }
        heading(table.title());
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
