package io.ostraka.lab.report;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A result of the lab, which can be rendered in each output format. */
@NullMarked
public abstract sealed class Report permits KeyReport, PlanReport {
    /** Returns relaxed Extended JSON. */
    public abstract String json();

    /** Returns the lines of a mongosh script that applies the recommendation. */
    public abstract List<String> script();

    /** Returns the signs that the input misrepresents the application. */
    public abstract List<String> inputWarnings();

    abstract void writeTo(Page page);
}
