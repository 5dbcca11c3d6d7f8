package io.ostraka.sync.cli;

import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.Workers;
import io.ostraka.sync.run.Cutover;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;

/** The options of {@code ostraka sync finish}. */
@NullMarked
@Command(
        name = "ostraka sync finish",
        description = "Opens the target of a decided cutover whose source is unavailable.")
final class FinishCommand extends TargetCommand {
    @Override
    boolean execute(Output output, CompletableFuture<?> stop) {
        Workers workers = new PaceOptions().workers(stop, output);
        try (Endpoint target = Connector.connect("target", to, workers, output)) {
            Cutover.finish(target, workers, output);
            return true;
        }
    }
}
