package io.ostraka.backup.cli;

import io.ostraka.backup.archive.Reporter;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** The parsed options of {@code backup} or {@code restore}. */
@NullMarked
interface ToolCommand {
    /** Returns what is wrong with the combination of options. */
    Optional<String> problem();

    void execute(Reporter reporter, CompletableFuture<?> stop) throws IOException;
}
