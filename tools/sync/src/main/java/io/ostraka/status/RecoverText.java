package io.ostraka.status;

import io.ostraka.server.recovery.RecoveryCheck;
import io.ostraka.server.recovery.RecoveryPlan;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Formats the plan and the result of a recovery for a terminal. */
@NullMarked
final class RecoverText {
    private RecoverText() {}

    static String of(RecoveryPlan plan) {
        List<List<String>> rows = new ArrayList<>();
        for (RecoveryPlan.Step step : plan.steps()) {
            String loss = step.mayLoseWrites() ? "those after " + time(step.keptThrough()) : "none";
            rows.add(List.of(
                    step.replicaSet(),
                    step.source(),
                    String.join(",", step.survivors()),
                    String.join(",", step.lost()),
                    step.endsDispute() ? "those of the other copy" : loss));
        }
        StringBuilder text = new StringBuilder();
        StatusText.appendTable(text, List.of("REPLICA SET", "FROM", "KEEPS", "LOST", "WRITES THAT MAY BE LOST"), rows);
        for (String set : plan.withoutSurvivor()) {
            text.append(StatusText.printable(
                            "No copy of " + set + " replies. Start one of its hosts, or restore a backup."))
                    .append('\n');
        }
        return text.toString().stripTrailing();
    }

    static String of(RecoveryCheck.Report report) {
        StringJoiner lines = new StringJoiner("\n");
        for (RecoveryCheck.Recovered set : report.recovered()) {
            if (set.mayHaveLostWrites()) {
                lines.add(StatusText.printable(set.replicaSet() + " has its writes through " + time(set.keptThrough())
                        + ". Later ones, until its recovery at "
                        + Instant.ofEpochSecond(Math.ceilDiv(set.resumedAt(), 1_000)) + ", may be lost."));
            }
        }
        boolean lossless = lines.length() == 0;
        for (RecoveryCheck.Finding finding : report.findings()) {
            lines.add("- " + StatusText.printable(finding.detail()) + " (" + finding.kind() + ")");
        }
        for (String subject : report.unchecked()) {
            lines.add("- Not checked. " + StatusText.printable(subject));
        }
        if (!report.findings().isEmpty() || !report.unchecked().isEmpty()) {
            lines.add("See docs/runbooks/lost-majority.md for what to do. Repeating this command repeats the checks.");
        } else if (lossless) {
            lines.add(
                    "No acknowledged write was lost, so migrations, transactions and global indexes need no comparison.");
        } else {
            lines.add("The copies agree on migrations, transactions, metadata and global indexes.");
        }
        return lines.toString();
    }

    private static Instant time(long clusterTime) {
        return Instant.ofEpochSecond(Integer.toUnsignedLong(new BsonTimestamp(clusterTime).getTime()));
    }
}
