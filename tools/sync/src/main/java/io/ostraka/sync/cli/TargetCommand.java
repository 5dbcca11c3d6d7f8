package io.ostraka.sync.cli;

import io.ostraka.sync.client.Output;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Option;

/** A step of {@code ostraka sync}, with the options that all steps have. */
@NullMarked
abstract class TargetCommand {
    @Option(
            names = "--to",
            required = true,
            paramLabel = "URI",
            description = "The target, or @FILE to read its URI from a file.")
    String to = "";

    /** Returns whether the step succeeded. */
    abstract boolean execute(Output output, CompletableFuture<?> stop);
}
