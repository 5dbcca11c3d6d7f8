package io.ostraka.lab.report;

import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.plan.DatabasePlan;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The elements of a report, for a terminal or a browser. */
@NullMarked
interface Page {
    void title(String title, String summary);

    void section(String heading);

    /** Shows the main result prominently. The following paragraphs repeat it. */
    void headline(String text);

    /** Shows warnings that the reader must see before the result. */
    void warnings(List<String> items);

    /** Draws a plan, if the format has pictures. */
    void picture(DatabasePlan plan);

    void paragraph(String text);

    void commands(List<String> lines);

    /** Writes a table as a section, unless it is empty. */
    void table(Table table);

    /** Writes a list as a section, unless it is empty. */
    void list(String heading, List<String> items);

    /** Draws what decided between candidates, if the format has charts. */
    void charts(String heading, Analysis analysis, List<Candidate> candidates);
}
