package io.ostraka.sync.cli;

import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.client.Workers;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Option;

/** The options that limit the load on both sides. */
@NullMarked
final class PaceOptions {
    private static final int MAX_THREADS = 64;

    @Option(names = "--parallel", paramLabel = "N", description = "Ranges or batches to process at once (4).")
    int threads = 4;

    @Option(
            names = "--rate-limit",
            paramLabel = "MB",
            description = "Megabytes per second to copy or verify (no limit).")
    double megabytes = Double.POSITIVE_INFINITY;

    Workers workers(CompletableFuture<?> stop, Output output) {
        if (threads < 1 || threads > MAX_THREADS) {
            throw new SyncException("--parallel must be between 1 and " + MAX_THREADS + ".");
        }
        if (Double.isNaN(megabytes) || megabytes <= 0) {
            throw new SyncException("--rate-limit must be positive.");
        }
        return new Workers(threads, megabytes * (1 << 20), stop, output);
    }
}
