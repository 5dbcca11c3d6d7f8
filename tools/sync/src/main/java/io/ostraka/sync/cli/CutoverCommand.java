package io.ostraka.sync.cli;

import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.run.Cutover;
import io.ostraka.sync.run.SyncRun;
import io.ostraka.sync.transfer.Sides;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code ostraka sync cutover}. */
@Command(
        name = "ostraka sync cutover",
        description = "Blocks writes on the source, drains and verifies its changes, and opens the target.")
@NullMarked
final class CutoverCommand extends PairCommand {
    @Mixin
    PaceOptions pace = new PaceOptions();

    @Option(names = "--reverse", description = "Afterwards, keep the source current until stopped.")
    boolean reverse;

    @Option(names = "--users", description = "Copy the users and roles that the target lacks.")
    boolean users;

    @Option(
            names = "--max-block",
            paramLabel = "SECONDS",
            description = "Reopen the source and fail if the drain takes longer (60).")
    int maxBlockSeconds = 60;

    @Option(names = "--allow-writable-target", description = ALLOW_WRITABLE)
    boolean allowWritable;

    @Option(
            names = "--writes-stopped",
            description = "Confirm that the application's writes have stopped. The source then needs only read access.")
    boolean writesStopped;

    @Override
    PaceOptions pace() {
        return pace;
    }

    @Override
    boolean run(Sides sides, Scope scope) {
        if (maxBlockSeconds < 1) {
            throw new SyncException("--max-block must be positive.");
        }
        if (allowWritable && !reverse) {
            throw new SyncException("In a cutover, --allow-writable-target needs --reverse.");
        }
        new Cutover(sides, reverse, users, allowWritable, writesStopped, Duration.ofSeconds(maxBlockSeconds))
                .run(scope);
        if (reverse) {
            sides.output()
                    .result("Source and target have swapped roles. To go back, cut over with --from and --to swapped.");
            new SyncRun(sides.reversed()).follow();
        }
        return true;
    }
}
