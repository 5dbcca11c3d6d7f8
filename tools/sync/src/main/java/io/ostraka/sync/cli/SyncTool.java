package io.ostraka.sync.cli;

import com.mongodb.MongoException;
import io.ostraka.server.process.StartRefused;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.client.Workers;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine;

/** The entry point of {@code ostraka sync}. */
@NullMarked
public final class SyncTool {
    private static final int FAILED = 1;
    private static final int BAD_OPTION = 2;

    private SyncTool() {}

    public static void main(String[] arguments) {
        ToolMain.run((out, err, stop) -> run(List.of(arguments), new Output(out, err), stop));
    }

    /** Runs a step and returns its exit code. Completing {@code stop} ends it. */
    public static int run(List<String> arguments, Output output, CompletableFuture<?> stop) {
        TargetCommand command = switch (arguments.isEmpty() ? "" : arguments.getFirst()) {
            case "check" -> new CheckCommand();
            case "verify" -> new VerifyCommand();
            case "cutover" -> new CutoverCommand();
            case "finish" -> new FinishCommand();
            case "abort" -> new AbortCommand();
            default -> new FollowCommand();
        };
        CommandLine parser = new CommandLine(command).setExpandAtFiles(false);
        parser.getCommandSpec()
                .addOption(CommandLine.Model.OptionSpec.builder("-h", "--help")
                        .usageHelp(true)
                        .description("Print this help.")
                        .build());
        String name = parser.getCommandName();
        try {
            if (parser.parseArgs(arguments.stream()
                            .skip(command instanceof FollowCommand ? 0 : 1)
                            .toArray(String[]::new))
                    .isUsageHelpRequested()) {
                output.result(parser.getUsageMessage().stripTrailing());
                return 0;
            }
            try (ExecutorService thread = Workers.newPool(1)) {
                return Workers.join(CompletableFuture.supplyAsync(() -> command.execute(output, stop), thread))
                        ? 0
                        : FAILED;
            }
        } catch (CommandLine.ParameterException e) {
            output.warn(name + ": " + ToolMain.withoutUris(Failures.describe(e), arguments) + "\nRun '" + name
                    + " --help' for the options.");
            return BAD_OPTION;
        } catch (MongoException | SyncException | StartRefused e) {
            output.warn(name + ": " + Failures.describe(e));
            return FAILED;
        }
    }
}
