package io.ostraka.node.command.write;

import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;

import io.ostraka.command.request.write.Bypass;
import io.ostraka.command.request.write.Modification;
import io.ostraka.command.transaction.HeldInserts;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.WriteScope;
import io.ostraka.core.time.Ids;
import io.ostraka.node.command.support.DocumentCursor;
import io.ostraka.node.command.support.FindQueryParser;
import io.ostraka.node.crud.Editor;
import io.ostraka.node.member.QueryContexts;
import io.ostraka.node.session.StatementRecorder;
import io.ostraka.node.view.Selection;
import io.ostraka.node.write.Edit;
import io.ostraka.node.write.EditOutcome;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.update.Update;
import io.ostraka.query.update.UpdateContext;
import io.ostraka.query.update.UpdateParser;
import io.ostraka.query.update.Updater;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/** Compiles and runs updates and deletes. Thread-safe. */
public final class UpdateExecutor {
    /** What an update does if nothing matches. */
    public enum Upsert {
        NO,
        YES,
        /** See {@link HeldInserts}. */
        HELD;

        public static Upsert of(boolean upsert, boolean held) {
            if (!upsert) {
                return NO;
            }
            return held ? HELD : YES;
        }
    }

    private static final FindQuery NO_MATCH =
            FindQueryParser.of(new RawBuilder().put("$alwaysFalse", 1).build(), RawDocument.EMPTY, Optional.empty());

    private final Editor editor;
    private final Function<Bypass, Editor> editors;
    private final QueryContexts contexts;
    private final Ids ids;

    public UpdateExecutor(Editor editor, Function<Bypass, Editor> editors, QueryContexts contexts, Ids ids) {
        this.editor = editor;
        this.editors = editors;
        this.contexts = contexts;
        this.ids = ids;
    }

    /**
     * Runs an update.
     *
     * @param supplied the document that an upsert inserts instead of the update's result
     * @param within the shard key ranges that a multi-update is restricted to
     */
    public EditOutcome update(
            Namespace namespace,
            FindQuery query,
            Modification modification,
            Optional<RawDocument> arrayFilters,
            Variables variables,
            boolean multi,
            Upsert upsert,
            Optional<RawDocument> supplied,
            Bypass bypass,
            Optional<WriteScope> within,
            StatementRecorder recorded,
            Operation operation) {
        Editor editor = editors.apply(bypass);
        Update update = parse(modification, arrayFilters, variables, editor);
        if (multi && update.isReplacement()) {
            throw FAILED_TO_PARSE.because("multi update is not supported for replacement-style update");
        }
        Editor.One one = one(query, modification, update, upsert, supplied, operation);
        if (!multi) {
            return editor.one(namespace, one.selection(), one.edit(), one.upsert(), recorded, operation);
        }
        EditOutcome outcome = editor.many(namespace, one.selection(), one.edit(), within, operation);
        return outcome.matched() == 0 && upsert != Upsert.NO
                ? editor.one(namespace, one.selection(), one.edit(), one.upsert(), recorded, operation)
                : outcome;
    }

    private Editor.One one(
            FindQuery query,
            Modification modification,
            Update update,
            Upsert upsert,
            Optional<RawDocument> supplied,
            Operation operation) {
        Selection selection = selection(query, operation);
        Updater updater = updater(update, query.filter(), selection);
        return new Editor.One(
                selection,
                Edit.of(
                        before -> updater.apply(before).orElse(before),
                        update.isReplacement(),
                        modification instanceof Modification.Operators(var operators) ? operators : RawDocument.EMPTY),
                switch (upsert) {
                    case NO -> Optional.empty();
                    case YES -> Optional.of(() -> supplied.orElseGet(updater::upsert));
                    case HELD ->
                        Optional.of(() -> {
                            throw HeldInserts.error();
                        });
                });
    }

    /** An update of one document, for {@link Editor#together}. */
    public Editor.One update(
            FindQuery query,
            Modification modification,
            Optional<RawDocument> arrayFilters,
            Variables variables,
            Upsert upsert,
            Optional<RawDocument> supplied,
            Bypass bypass,
            Operation operation) {
        Update update = parse(modification, arrayFilters, variables, editors.apply(bypass));
        return one(query, modification, update, upsert, supplied, operation);
    }

    /** A delete of one document, for {@link Editor#together}. */
    public Editor.One delete(FindQuery query, Operation operation) {
        return new Editor.One(selection(query, operation), Edit.DELETE, Optional.empty());
    }

    /** An insert, for {@link Editor#together}, as an upsert that matches nothing. */
    Editor.One insert(RawDocument document, Bypass bypass, Operation operation) {
        RawDocument dated = editors.apply(bypass).dated(document);
        return new Editor.One(
                selection(NO_MATCH, operation),
                Edit.of(before -> before, false, RawDocument.EMPTY),
                Optional.of(() -> dated));
    }

    private Selection selection(FindQuery query, Operation operation) {
        return Selection.of(
                query, contexts.create(new DocumentCursor.Puller(operation)).with(query.collation()));
    }

    /** Returns a test of whether the update would modify a document, without writing. */
    public Predicate<RawDocument> wouldChange(
            FindQuery query,
            Modification modification,
            Optional<RawDocument> arrayFilters,
            Variables variables,
            Operation operation) {
        Update update = parse(modification, arrayFilters, variables, editors.apply(Bypass.NOTHING));
        Selection selection = selection(query, operation);
        Updater updater = updater(update, query.filter(), selection);
        return document -> updater.apply(document).isPresent();
    }

    private Updater updater(Update update, Filter filter, Selection selection) {
        return Updater.of(update, filter, new UpdateContext(selection.context(), ids::documentId));
    }

    private static Update parse(
            Modification modification, Optional<RawDocument> arrayFilters, Variables variables, Editor editor) {
        return switch (modification) {
            case Modification.Operators(var update) ->
                UpdateParser.parse(update, FindQueryParser.documents(arrayFilters), variables);
            case Modification.Replacement(var document) ->
                UpdateParser.parse(editor.dated(document), FindQueryParser.documents(arrayFilters), variables);
            case Modification.Pipeline(var stages) -> {
                if (arrayFilters.isPresent()) {
                    throw FAILED_TO_PARSE.because("arrayFilters may not be specified for pipeline-style updates");
                }
                yield UpdateParser.parsePipeline(stages, variables);
            }
        };
    }

    /** Deletes the first matching document, or all. */
    public EditOutcome delete(
            Namespace namespace,
            FindQuery query,
            boolean multi,
            Optional<WriteScope> within,
            StatementRecorder recorded,
            Operation operation) {
        Selection selection = selection(query, operation);
        return multi
                ? editor.many(namespace, selection, Edit.DELETE, within, operation)
                : editor.one(namespace, selection, Edit.DELETE, Optional.empty(), recorded, operation);
    }
}
