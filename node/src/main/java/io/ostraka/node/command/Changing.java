package io.ostraka.node.command;

import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.WriteScope;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Selection;
import io.ostraka.node.write.Edit;
import io.ostraka.node.write.Editor;
import io.ostraka.node.write.Recorded;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.update.Update;
import io.ostraka.query.update.UpdateContext;
import io.ostraka.query.update.UpdateParser;
import io.ostraka.query.update.Updater;
import io.ostraka.wire.command.Operation;
import io.ostraka.wire.request.Bypass;
import io.ostraka.wire.request.Modification;
import java.util.Optional;
import java.util.function.Predicate;

/** Compiles updates and runs them, for the commands that have some. Safe for many threads. */
final class Changing {
    private final Member member;

    Changing(Member member) {
        this.member = member;
    }

    /**
     * Updates.
     *
     * @param multi whether all matching documents are meant, which a replacement cannot be done to
     * @param supplied what an upsert stores in place of what the update makes
     * @param bypass what is not done to the new document
     * @param within the documents an update of many is held to
     */
    Editor.Outcome update(
            Namespace namespace,
            FindQuery query,
            Modification modification,
            Optional<RawDocument> arrayFilters,
            Variables variables,
            boolean multi,
            boolean upsert,
            Optional<RawDocument> supplied,
            Bypass bypass,
            Optional<WriteScope> within,
            Recorded recorded,
            Operation operation) {
        Editor editor = member.editor(bypass);
        Update update = parse(modification, arrayFilters, variables, editor);
        if (multi && update.isReplacement()) {
            throw FAILED_TO_PARSE.because("multi update is not supported for replacement-style update");
        }
        Editor.One one = one(query, modification, update, upsert, supplied, operation);
        if (!multi) {
            return editor.one(namespace, one.selection(), one.edit(), one.upsert(), recorded, operation);
        }
        Editor.Outcome outcome = editor.many(namespace, one.selection(), one.edit(), within, operation);
        return outcome.matched() == 0 && upsert
                ? editor.one(namespace, one.selection(), one.edit(), one.upsert(), recorded, operation)
                : outcome;
    }

    private Editor.One one(
            FindQuery query,
            Modification modification,
            Update update,
            boolean upsert,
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
                upsert ? Optional.of(() -> supplied.orElseGet(updater::upsert)) : Optional.empty());
    }

    /** An update of one document, for {@link Editor#together}. */
    Editor.One update(
            FindQuery query,
            Modification modification,
            Optional<RawDocument> arrayFilters,
            Variables variables,
            boolean upsert,
            Optional<RawDocument> supplied,
            Bypass bypass,
            Operation operation) {
        Update update = parse(modification, arrayFilters, variables, member.editor(bypass));
        return one(query, modification, update, upsert, supplied, operation);
    }

    /** A delete of one document, for the same. */
    Editor.One delete(FindQuery query, Operation operation) {
        return new Editor.One(selection(query, operation), Edit.DELETE, Optional.empty());
    }

    private Selection selection(FindQuery query, Operation operation) {
        return Selection.of(
                query, member.context(new DocumentCursor.Puller(operation)).with(query.collation()));
    }

    /** Tells of documents that a query matches whether an update would change them. Nothing is written. */
    Predicate<RawDocument> wouldChange(
            FindQuery query,
            Modification modification,
            Optional<RawDocument> arrayFilters,
            Variables variables,
            Operation operation) {
        Update update = parse(modification, arrayFilters, variables, member.editor(Bypass.NOTHING));
        Selection selection = selection(query, operation);
        Updater updater = updater(update, query.filter(), selection);
        return document -> updater.apply(document).isPresent();
    }

    private Updater updater(Update update, Filter filter, Selection selection) {
        return Updater.of(
                update,
                filter,
                new UpdateContext(selection.context(), member.settings().ids()::objectId));
    }

    private static Update parse(
            Modification modification, Optional<RawDocument> arrayFilters, Variables variables, Editor editor) {
        return switch (modification) {
            case Modification.Operators(var update) ->
                UpdateParser.parse(update, QueryWords.documents(arrayFilters), variables);
            case Modification.Replacement(var document) ->
                UpdateParser.parse(editor.dated(document), QueryWords.documents(arrayFilters), variables);
            case Modification.Pipeline(var stages) -> {
                if (arrayFilters.isPresent()) {
                    throw FAILED_TO_PARSE.because("arrayFilters may not be specified for pipeline-style updates");
                }
                yield new Update.Stages(Pipeline.parseUpdate(stages, variables));
            }
        };
    }

    /** Deletes the first matching document, or all. */
    Editor.Outcome delete(
            Namespace namespace,
            FindQuery query,
            boolean multi,
            Optional<WriteScope> within,
            Recorded recorded,
            Operation operation) {
        Selection selection = selection(query, operation);
        return multi
                ? member.editor().many(namespace, selection, Edit.DELETE, within, operation)
                : member.editor().one(namespace, selection, Edit.DELETE, Optional.empty(), recorded, operation);
    }
}
