package io.ostraka.undo.cli;

import static io.ostraka.sync.client.Bsons.doc;

import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.backup.cli.StorageOptions;
import io.ostraka.sync.cli.Connector;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.Workers;
import io.ostraka.undo.file.Io;
import io.ostraka.undo.moment.Listing;
import io.ostraka.undo.plan.Meter;
import io.ostraka.undo.plan.Plan;
import io.ostraka.undo.run.Context;
import io.ostraka.undo.run.PastPlanner;
import io.ostraka.undo.run.RevertPlanner;
import io.ostraka.undo.run.Undo;
import io.ostraka.undo.run.Workspace;
import io.ostraka.undo.run.WritePlanner;
import io.ostraka.undo.source.BackupSource;
import io.ostraka.undo.source.Deployment;
import io.ostraka.undo.source.HistorySource;
import io.ostraka.undo.source.Scope;
import io.ostraka.undo.source.Source;
import io.ostraka.undo.source.Sources;
import io.ostraka.undo.source.UndoException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Connects, and runs what valid options ask for. */
@NullMarked
record UndoCommand(UndoOptions options, Output output, Reporter reporter) {
    /** Returns false if some documents or indexes were not restored. */
    boolean execute(CompletableFuture<?> stop) {
        Workers workers = new Workers(1, options.megabytes * (1 << 20), stop, output);
        Optional<Plan> reverted = Optional.ofNullable(options.revert).map(Plan::read);
        String database = reverted.flatMap(plan -> plan.collections().stream().findFirst())
                .map(first -> Scope.databaseOf(first.namespace()))
                .orElseGet(() -> options.scope().databases().getFirst());
        try (Endpoint endpoint = Connector.connectAs("ostraka undo", "deployment", options.uri, workers, output)) {
            Deployment deployment = Deployment.of(endpoint, workers, database);
            if (reverted.isPresent()) {
                return revert(deployment, reverted.get());
            }
            if (options.time != null) {
                return restore(deployment, options.time);
            }
            list(deployment);
            return true;
        }
    }

    private void list(Deployment deployment) {
        Scope scope = options.scope();
        // A listing restores nothing, so it needs no directory.
        try (BackupSource backup = backup(deployment, Path.of(""))) {
            new Listing(deployment, scope, output)
                    .print(
                            Optional.ofNullable(options.since),
                            Optional.ofNullable(options.until),
                            Optional.ofNullable(backup));
            sources(deployment, backup).forEach(source -> output.result(source.reach()));
        }
    }

    private boolean restore(Deployment deployment, RequestedTime time) {
        String into = Objects.requireNonNullElse(options.into, "");
        BsonDocument request = doc(
                "deployment",
                deployment.id(),
                "scope",
                options.scope().toBson(),
                "time",
                time.toString(),
                "foreignBackup",
                options.foreignBackup);
        try (Workspace workspace = Workspace.open(Optional.ofNullable(options.directory), request);
                BackupSource backup = backup(deployment, workspace.scratch())) {
            Context context = context(deployment, workspace);
            PastPlanner.Request planned = new PastPlanner.Request(
                    options.scope(),
                    time,
                    Optional.ofNullable(options.until),
                    Optional.ofNullable(options.only),
                    into,
                    options.equalIds());
            Sources sources = new Sources(sources(deployment, backup), output);
            return run(new Undo(
                    context,
                    options.only == null || options.only.isDdl()
                            ? new PastPlanner(context, sources, planned)
                            : new WritePlanner(context, sources, planned),
                    Optional.of(program()).filter(_ -> into.isEmpty()),
                    planned.mode()));
        }
    }

    private boolean revert(Deployment deployment, Plan reverted) {
        if (!reverted.deploymentId().equals(deployment.id())) {
            throw new UndoException(reverted.directory() + " belongs to another deployment.");
        }
        return Io.get(() -> {
            try (FileChannel _ = Workspace.lock(reverted.directory().resolve(".."));
                    Workspace workspace = Workspace.open(
                            Optional.of(reverted.directory().resolve("revert")), doc("deployment", deployment.id()))) {
                Context context = context(deployment, workspace);
                return run(new Undo(context, new RevertPlanner(context, reverted), Optional.of(program()), ""));
            }
        });
    }

    private boolean run(Undo undo) {
        if (options.apply || options.into != null) {
            return undo.apply(options.bypassValidation);
        }
        undo.preview();
        return true;
    }

    private Context context(Deployment deployment, Workspace workspace) {
        return new Context(deployment, workspace, new Meter(deployment.workers(), output), output);
    }

    private @Nullable BackupSource backup(Deployment deployment, Path scratch) {
        String location = options.backup;
        return location == null
                ? null
                : new BackupSource(
                        () -> options.storage.open(location, StorageOptions.OUTAGE_TIMEOUT, reporter),
                        identity -> options.foreignBackup
                                || deployment.backupIdentity().equals(Optional.of(identity)),
                        options.scope(),
                        scratch,
                        reporter);
    }

    private List<Source> sources(Deployment deployment, @Nullable BackupSource backup) {
        return Stream.<Source>concat(
                        Stream.of(new HistorySource(deployment, options.scope())), Stream.ofNullable(backup))
                .toList();
    }

    /** Leaves out a connection string that can hold a secret. */
    private String program() {
        boolean secret = options.uri.matches("(?is)[^@].*(@|password|secret|token).*");
        return "ostraka undo --uri " + (secret ? "URI" : Reporter.quote(options.uri))
                + (options.bypassValidation ? " --bypassDocumentValidation" : "");
    }
}
