package io.ostraka.status;

import io.ostraka.core.bson.Records;
import io.ostraka.core.operation.Async;
import io.ostraka.server.options.OptionError;
import io.ostraka.server.recovery.ClusterRecovery;
import io.ostraka.server.recovery.RecoveryCheck;
import io.ostraka.server.recovery.RecoveryPlan;
import io.ostraka.status.RouterConnection.Unavailable;
import io.ostraka.sync.cli.ToolMain;
import io.ostraka.sync.client.Output;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** The entry point of {@code ostraka recover}. */
@NullMarked
public final class RecoverTool {
    private static final String NAME = "ostraka recover";
    private static final int FAILED = 1;
    private static final int BAD_OPTION = 2;
    private static final int FINDINGS = 3;

    private final RecoverOptions options;
    private final RouterConnection router;
    private final Output output;

    private RecoverTool(RecoverOptions options, RouterConnection router, Output output) {
        this.options = options;
        this.router = router;
        this.output = output;
    }

    public static void main(String[] arguments) {
        ToolMain.run((out, err, stop) -> run(List.of(arguments), new Output(out, err), stop));
    }

    /** Runs the command and returns its exit code. Completing {@code stop} abandons it, and it can then be repeated. */
    public static int run(List<String> arguments, Output output, CompletableFuture<?> stop) {
        if (arguments.contains("--help") || arguments.contains("-h")) {
            output.result(RecoverOptions.HELP);
            return 0;
        }
        try {
            RecoverOptions options = RecoverOptions.parse(arguments);
            try (RouterConnection router = options.connect()) {
                CompletableFuture<Integer> code =
                        Async.supply("recover", new RecoverTool(options, router, output)::run);
                CompletableFuture.anyOf(code, stop).join();
                if (code.isDone()) {
                    return code.join();
                }
                output.warn(NAME + ": Interrupted. Repeat the command to finish.");
                return FAILED;
            }
        } catch (OptionError e) {
            output.warn(NAME + ": " + ToolMain.withoutUris(String.valueOf(e.getMessage()), arguments) + "\nRun '" + NAME
                    + " --help' for the options.");
            return BAD_OPTION;
        }
    }

    private int run() {
        try {
            return options.lost().isEmpty() ? plan() : recover();
        } catch (Unavailable e) {
            return fail(List.of(String.valueOf(e.getMessage())));
        }
    }

    private BsonDocument request(String action) {
        return new BsonDocument("recoverCluster", new BsonString(action))
                .append(
                        "lost",
                        new BsonArray(
                                options.lost().stream().map(BsonString::new).toList()));
    }

    private int plan() throws Unavailable {
        RecoveryPlan plan = Records.decode(RecoveryPlan.class, router.run(request("plan")));
        print(plan);
        if (!plan.refusals().isEmpty()) {
            return fail(plan.refusals());
        }
        if (plan.steps().isEmpty() && !plan.withoutSurvivor().isEmpty()) {
            return FAILED;
        }
        if (plan.steps().isEmpty()) {
            output.result("Every replica set has a majority, so there is nothing to recover.");
        } else if (plan.silent().isEmpty()) {
            return fail(
                    List.of("No member is lost. Force the configuration by hand; see docs/runbooks/lost-majority.md."));
        } else {
            String names = StatusText.printable(String.join(",", plan.silent()));
            output.result("Nothing was changed. Make sure that " + names
                    + " is stopped, not just unreachable. Then repeat this command with:\n  --lost " + names);
        }
        return 0;
    }

    private int recover() throws Unavailable {
        ClusterRecovery.Outcome outcome = Records.decode(ClusterRecovery.Outcome.class, router.run(request("apply")));
        RecoveryPlan plan = outcome.plan();
        if (!plan.refusals().isEmpty()) {
            return refuse(plan.refusals());
        }
        print(plan);
        if (!outcome.recovered().isEmpty()) {
            output.result(StatusText.printable("Recovered " + String.join(", ", outcome.recovered()) + "."));
        }
        if (!outcome.failures().isEmpty()) {
            var _ = fail(outcome.failures());
            return fail(List.of("The recovery is not complete. Repeat the command."));
        }
        RecoveryCheck.Report report;
        try {
            BsonDocument check = request("check")
                    .append("maxTimeMS", new BsonInt64(options.timeout().toMillis()));
            report = Records.decode(RecoveryCheck.Report.class, router.run(check));
        } catch (Unavailable e) {
            var _ = fail(List.of("The copies were not compared. Repeat the command. " + e.getMessage()));
            return FINDINGS;
        }
        if (plan.steps().isEmpty() && report.recovered().isEmpty()) {
            return refuse(List.of(
                    plan.withoutSurvivor().isEmpty()
                            ? "Every replica set has a majority."
                            : "No replica set with a survivor has lost its majority."));
        }
        if (plan.steps().isEmpty()) {
            output.result("The replica sets are already recovered.");
        }
        output.result(RecoverText.of(report));
        return report.findings().isEmpty() && report.unchecked().isEmpty() ? 0 : FINDINGS;
    }

    private void print(RecoveryPlan plan) {
        String text = RecoverText.of(plan);
        if (!text.isEmpty()) {
            output.result(text + "\n");
        }
    }

    private int refuse(List<String> reasons) {
        var _ = fail(reasons);
        return fail(List.of("Nothing was changed."));
    }

    private int fail(List<String> reasons) {
        reasons.forEach(reason -> output.warn(NAME + ": " + StatusText.printable(reason)));
        return FAILED;
    }
}
