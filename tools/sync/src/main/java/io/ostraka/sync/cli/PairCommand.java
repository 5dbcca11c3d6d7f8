package io.ostraka.sync.cli;

import io.ostraka.sync.catalog.PlanFile;
import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.client.Workers;
import io.ostraka.sync.transfer.Sides;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Option;

/** A step that connects to both sides. */
@NullMarked
abstract class PairCommand extends TargetCommand {
    static final String ALLOW_WRITABLE =
            "Let a MongoDB without access control follow, although it cannot block other clients meanwhile.";

    @Option(
            names = "--from",
            required = true,
            paramLabel = "URI",
            description = "The source, or @FILE to read its URI from a file.")
    String from = "";

    @Option(
            names = "--include",
            paramLabel = "PATTERN",
            description = "Select only these databases or namespaces; * matches any text.")
    List<String> include = new ArrayList<>();

    @Option(names = "--exclude", paramLabel = "PATTERN", description = "Leave out these databases or namespaces.")
    List<String> exclude = new ArrayList<>();

    @Option(
            names = "--plan",
            paramLabel = "FILE",
            description = "Shard as in this plan from 'ostraka lab --database NAME --json > FILE'.")
    List<Path> plans = new ArrayList<>();

    @Override
    final boolean execute(Output output, CompletableFuture<?> stop) {
        Scope scope = Scope.of(include, exclude, PlanFile.read(plans));
        Workers workers = pace().workers(stop, output);
        try (Endpoint source = Connector.connect("source", from, workers, output);
                Endpoint target = Connector.connect("target", to, workers, output)) {
            if (source.identity().equals(target.identity())) {
                throw new SyncException(
                        "The source and the target are the same deployment, or one was restored from the other.");
            }
            return run(new Sides(source, target, workers, output), scope);
        }
    }

    abstract PaceOptions pace();

    abstract boolean run(Sides sides, Scope scope);
}
