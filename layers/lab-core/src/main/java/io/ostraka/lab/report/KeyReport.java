package io.ostraka.lab.report;

import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Broadcast;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.model.Verification;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The ranking of one collection's shard keys. */
@NullMarked
public final class KeyReport extends Report {
    private final Analysis analysis;
    private final List<Verification> verifications;

    public KeyReport(Analysis analysis, List<Verification> verifications) {
        this.analysis = analysis;
        this.verifications = verifications;
    }

    @Override
    public String json() {
        return JsonReport.render(analysis, verifications);
    }

    @Override
    public List<String> script() {
        return Advice.recommended(analysis)
                .map(best -> new ShellCommands(analysis, best).script())
                .orElse(List.of("// No key is possible."));
    }

    @Override
    public List<String> inputWarnings() {
        return analysis.warnings();
    }

    @Override
    void writeTo(Page page) {
        Optional<Candidate> best = Advice.recommended(analysis);
        page.title("Shard key report", Advice.summary(analysis));
        page.warnings(inputWarnings());
        page.section("Recommendation");
        best.ifPresent(candidate -> page.headline(candidate.name()));
        Advice.explanation(analysis).forEach(page::paragraph);
        best.ifPresent(candidate -> page.commands(new ShellCommands(analysis, candidate).adopt()));
        page.list("What could change it", analysis.doubts());
        best.ifPresent(
                candidate -> page.charts("What decided the ranking", analysis, Table.contrasting(analysis, candidate)));
        if (!analysis.candidates().isEmpty()) {
            page.table(Table.ranking(analysis));
            page.paragraph(
                    "Targeted: queries that reach one shard. Hot shard: inserts on the busiest shard, on average and in the worst and the latest period. Jumbo: data in chunks that cannot be split.");
        }
        best.ifPresent(candidate -> {
            page.list("Broadcast queries", Advice.queryChanges(Broadcast.of(analysis, candidate)));
            page.table(Table.measures(analysis, candidate));
            page.table(Table.shapes(candidate));
        });
        page.table(Table.rejected(analysis));
        for (Verification verification : verifications) {
            page.table(Table.verification(verification));
            verification.notes().forEach(page::paragraph);
        }
        page.list(
                "Limits of this analysis",
                analysis.notes().stream()
                        .filter(note -> !analysis.doubts().contains(note))
                        .toList());
    }
}
