package io.ostraka.node.command.write;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.write.BulkWriteCombiner;
import io.ostraka.command.request.write.BulkWriteRequest;
import io.ostraka.command.request.write.BulkWriteRequest.Run;
import io.ostraka.command.request.write.Bypass;
import io.ostraka.command.request.write.DeleteRequest;
import io.ostraka.command.request.write.InsertRequest;
import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.crud.Editor;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.session.HeldSession;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.session.StatementRecorder;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.EditOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.NullMarked;

/** Combines the inserts, updates and deletes of a {@code bulkWrite} into one proposal, as consecutive updates are. Thread-safe. */
@NullMarked
public record MixedWrites(
        UpdateCommand update,
        DeleteCommand delete,
        UpdateExecutor executor,
        Function<Bypass, Editor> editors,
        Snapshots snapshots,
        PlacementGuard guard,
        SessionWriter sessions)
        implements BulkWriteCombiner {

    @Override
    public Optional<Combined> combine(BulkWriteRequest request, List<Run> runs, Operation part) {
        Namespace namespace = runs.getFirst().namespace();
        long proposals = part.writes().proposals();
        try {
            guard.arrive(part, namespace);
            if (snapshots
                    .catalog()
                    .find(namespace)
                    .filter(found -> !found.isTimeSeries())
                    .isEmpty()) {
                return Optional.empty();
            }
            List<Editor.One> statements = statements(request, runs, part);
            List<EditOutcome> outcomes =
                    sessions.held(part, session -> run(request, namespace, statements, session, part));
            return Optional.of(new Combined(results(runs, outcomes), Optional.empty()));
        } catch (CommandException error) {
            if (part.writes().proposals() != proposals) {
                throw error;
            }
            return Optional.of(Combined.NONE);
        }
    }

    /** Compiles the operations before the first that is invalid or must run alone. */
    private List<Editor.One> statements(BulkWriteRequest request, List<Run> runs, Operation part) {
        List<Editor.One> statements = new ArrayList<>();
        try {
            for (Run run : runs) {
                IntFunction<Optional<Editor.One>> compiler = compiler(request, run, part);
                for (int i = 0; i < run.statements().size(); i++) {
                    Optional<Editor.One> next = compiler.apply(i);
                    if (next.isEmpty()) {
                        return statements;
                    }
                    statements.add(next.get());
                }
            }
        } catch (CommandException invalid) {
            part.checkAlive();
        }
        return statements;
    }

    private IntFunction<Optional<Editor.One>> compiler(BulkWriteRequest request, Run run, Operation part) {
        Fields fields = BulkWriteRequest.fields(run, request.words(run));
        return switch (run.kind()) {
            case INSERT -> {
                List<RawDocument> documents = InsertRequest.parse(fields).documents();
                yield index -> Optional.of(executor.insert(documents.get(index), request.bypass(), part));
            }
            case UPDATE -> update.compiler(UpdateRequest.parse(fields), part);
            case DELETE -> delete.compiler(DeleteRequest.parse(fields), part);
        };
    }

    /** Stops before a statement that an earlier attempt has run. A retry of any kind can read the result of an update. */
    private List<EditOutcome> run(
            BulkWriteRequest request,
            Namespace namespace,
            List<Editor.One> statements,
            HeldSession session,
            Operation part) {
        int count = 0;
        while (count < statements.size()
                && session.first(part.options().statement(count)).isEmpty()) {
            count++;
        }
        if (count == 0) {
            return List.of();
        }
        StatementRecorder recorder = new StatementRecorder(session, part.options()::statement, UpdateCommand::result);
        return editors.apply(request.bypass()).together(namespace, statements.subList(0, count), recorder, part);
    }

    private static List<Result> results(List<Run> runs, List<EditOutcome> outcomes) {
        List<Result> results = new ArrayList<>();
        for (Run run : runs) {
            for (int i = 0; i < run.statements().size() && results.size() < outcomes.size(); i++) {
                EditOutcome outcome = outcomes.get(results.size());
                Optional<RawDocument> inserted = outcome.upserted();
                results.add(new Result(
                        inserted.isPresent() ? 1 : (int) outcome.matched(),
                        (int) outcome.modified(),
                        run.kind() == BulkWriteRequest.Kind.UPDATE
                                ? inserted.map(document -> document.get("_id"))
                                : Optional.empty()));
            }
        }
        return results;
    }
}
