package io.ostraka.node.crud;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.lock.IndexKey;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.session.StatementRecorder;
import io.ostraka.node.view.ChangeOverlay;
import io.ostraka.node.view.Selection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.DocumentOwnership;
import io.ostraka.node.write.DocumentPreparer;
import io.ostraka.node.write.Edit;
import io.ostraka.node.write.EditOutcome;
import io.ostraka.node.write.GlobalIndexChanges;
import io.ostraka.node.write.ProposalKeys;
import io.ostraka.node.write.UniqueCheck;
import io.ostraka.node.write.UpdatedKeys;
import io.ostraka.node.write.WriteChecks;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.execute.Row;
import io.ostraka.storage.Overlay;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Combines the leading statements of a batch into one proposal, so that they share a disk sync. It
 * evaluates them in order on a snapshot that shows their own writes, then locks and validates their documents. It stops
 * before a statement that fails, conflicts, must wait, is large or needs another shard; that statement runs alone. Single-use.
 */
@NullMarked
final class EditBatch {
    /** Slow statements gain nothing from a shared sync, and their snapshot would grow stale. */
    private static final long MAX_EVALUATION_NANOS = 50_000_000;

    /** A statement with more documents is worth a proposal of its own. */
    private static final int MAX_STATEMENT_DOCUMENTS = 200;

    /** A version of a document. */
    private record Image(RawDocument document, List<DocumentKeys> keys, Optional<byte[]> shardKey) {}

    /** The evaluated edit of one document. It has no ID if nothing matched. */
    private record Step(
            Edit edit,
            EditOutcome outcome,
            @Nullable RecordId id,
            @Nullable Image before,
            @Nullable Image after) {
        boolean writes() {
            return id != null && (before == null || outcome.modified() > 0);
        }

        boolean inserts() {
            return id != null && before == null;
        }

        boolean relocates(CollectionEntry collection) {
            return id != null && before != null && after != null && collection.relocates(id, after.document());
        }

        Image image() {
            return Objects.requireNonNull(after == null ? before : after);
        }
    }

    /** An evaluated statement, which joins the proposal whole or not at all. */
    private record Evaluated(boolean multi, List<Step> steps) {
        EditOutcome outcome() {
            return multi
                    ? new EditOutcome(
                            steps.size(),
                            steps.stream().filter(Step::writes).count(),
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty())
                    : steps.getFirst().outcome();
        }
    }

    private final WriteUnit unit;
    private final WriteUnits units;
    private final WriteChecks checks;
    private final DocumentPreparer preparer;
    private final Namespace namespace;
    private final StatementRecorder recorded;

    private final Operation operation;

    /** The index keys of all images, which are held even if they do not change. */
    private final ProposalKeys heldKeys = new ProposalKeys();

    EditBatch(
            WriteUnit unit,
            WriteUnits units,
            WriteChecks checks,
            DocumentPreparer preparer,
            Namespace namespace,
            StatementRecorder recorded,
            Operation operation) {
        this.unit = unit;
        this.units = units;
        this.checks = checks;
        this.preparer = preparer;
        this.namespace = namespace;
        this.recorded = recorded;

        this.operation = operation;
    }

    /**
     * Runs the statements.
     *
     * @return the outcomes of the leading statements; empty if the first must run alone
     * @throws CommandException if the proposal was rejected or its outcome is unknown, which affects all statements
     */
    List<EditOutcome> run(List<Editor.One> statements) {
        unit.locks().collection(namespace, false, operation);
        Optional<CollectionEntry> collection = unit.catalog().find(namespace);
        if (collection.isEmpty()) {
            return List.of();
        }
        List<EditOutcome> outcomes;
        try {
            outcomes = evaluate(collection.get(), statements);
            recorded.session().addTo(unit, collection.get().uuid());
        } finally {
            recorded.session().discardResults(); // Discards the results unless they have been added.
        }
        unit.commit(operation);
        return outcomes;
    }

    private List<EditOutcome> evaluate(CollectionEntry collection, List<Editor.One> statements) {
        List<EditOutcome> outcomes = new ArrayList<>();
        recorded.session().discardResults();
        try {
            if (!statements.stream().allMatch(each -> each.edit().frees())) {
                unit.checkDisk();
            }
            List<Evaluated> evaluated = speculate(collection, statements).stream()
                    .takeWhile(statement -> !isBlocked(collection, statement))
                    .toList();
            boolean excluded = evaluated.stream().anyMatch(each -> excludesMigrations(collection, each))
                    && unit.excludeMigrations(collection, operation);
            List<Evaluated> locked = evaluated.stream()
                    .takeWhile(statement ->
                            (excluded || !excludesMigrations(collection, statement)) && tryLock(collection, statement))
                    .toList();
            var _ = operation.holdingLocks(() -> writeValid(collection, locked, outcomes));
        } catch (CommandException runsAlone) {
            operation.checkAlive();
        }
        return outcomes;
    }

    private boolean isBlocked(CollectionEntry collection, Evaluated statement) {
        return statement.steps().stream()
                .anyMatch(step -> step.id() != null
                        && DocumentOwnership.isBlocked(
                                unit.catalog(), collection, step.image().shardKey()));
    }

    private List<Evaluated> speculate(CollectionEntry collection, List<Editor.One> statements) {
        Snapshot stored = unit.snapshot();
        Optional<CollectionEntry> seen = stored.find(namespace);
        checks.checkWrite(operation, namespace, seen);
        List<Evaluated> evaluated = new ArrayList<>();
        if (seen.isEmpty()
                || seen.get().ident() != collection.ident()
                || !seen.get()
                        .ownership()
                        .map(Ownership::key)
                        .equals(collection.ownership().map(Ownership::key))) {
            return evaluated;
        }
        seen.get().checkIsCollection();
        Overlay overlay = new Overlay();
        Snapshot snapshot = stored.under(overlay, stored.catalog());
        long start = operation.deadline().clock().nanos();
        long bytes = 0;
        try {
            for (Editor.One statement : statements) {
                CollectionEntry current = snapshot.catalog().get(namespace);
                List<Step> steps = statement.multi()
                        ? steps(snapshot, current, statement)
                        : List.of(step(snapshot, current, statement));
                if (steps == null
                        || steps.stream().anyMatch(step -> step.relocates(current))
                        || (current.capped().isPresent() && steps.stream().anyMatch(Step::inserts))) {
                    break;
                }
                evaluated.add(new Evaluated(statement.multi(), steps));
                for (Step step : steps) {
                    long written = 0;
                    if (step.writes()) {
                        ChangeList own = rows(snapshot.catalog().get(namespace), step);
                        snapshot = snapshot.with(ChangeOverlay.apply(own.soFar(), overlay, snapshot.catalog()));
                        written = own.bytes();
                    }
                    bytes += Math.max(
                            written,
                            step.before() == null ? 0 : step.before().document().size());
                }
                if (isFull(bytes) || operation.deadline().clock().nanos() - start > MAX_EVALUATION_NANOS) {
                    break;
                }
            }
        } catch (CommandException runsAlone) {
            operation.checkAlive();
        }
        return evaluated;
    }

    private Step step(Snapshot snapshot, CollectionEntry collection, Editor.One statement) {
        Selection all = statement.selection();
        Optional<Row> row =
                new Selection(all.query().limited(1), all.test(), all.context()).first(snapshot, collection);
        Edit edit = statement.edit();
        if (row.isEmpty()) {
            if (statement.upsert().isEmpty()) {
                return new Step(edit, EditOutcome.NOTHING, null, null, null);
            }
            RawDocument document =
                    preparer.prepareUpsert(collection, statement.upsert().get().get());
            preparer.validate(collection, document, operation);
            return local(
                    collection,
                    new Step(
                            edit,
                            new EditOutcome(document),
                            unit.primary().nextRecord(collection, document),
                            null,
                            image(collection, document)));
        }
        return step(collection, edit, row.get());
    }

    /** Evaluates a multi-document statement, or returns null if it must run alone. */
    private @Nullable List<Step> steps(Snapshot snapshot, CollectionEntry collection, Editor.One statement) {
        if (collection.hasCriticalSection() || recorded.session().isRetryable()) {
            return null;
        }
        Map<RecordId, Step> steps = new TreeMap<>();
        long bytes = 0;
        try (Execution execution = statement.selection().open(snapshot, collection)) {
            for (Row row = execution.next(); row != null; row = execution.next()) {
                if (statement.within().isEmpty()
                        || Editor.isWithin(statement.within().get(), collection, row.document())) {
                    Step step = step(collection, statement.edit(), row);
                    steps.put(row.id(), step);
                    bytes += row.document().size() + rows(collection, step).bytes();
                    if (steps.size() > MAX_STATEMENT_DOCUMENTS || isFull(bytes)) {
                        return null;
                    }
                }
            }
        }
        return List.copyOf(steps.values());
    }

    private Step step(CollectionEntry collection, Edit edit, Row row) {
        RawDocument before = row.document();
        Optional<RawDocument> after = edit.applyIn(collection, before);
        boolean modifies = edit.modifies(before, after);
        if (modifies && after.isPresent()) {
            EditGroup.checkSize(after.get());
            preparer.validate(collection, before, after.get(), operation);
        }
        EditOutcome outcome = new EditOutcome(1, modifies ? 1 : 0, Optional.empty(), Optional.of(before), after);
        if (after.isEmpty()) {
            return local(collection, new Step(edit, outcome, row.id(), image(collection, before), null));
        }
        UpdatedKeys keys = unit.keys(collection, row.id(), before, after.get());
        return local(
                collection,
                new Step(
                        edit,
                        outcome,
                        row.id(),
                        image(collection, before, keys.before()),
                        image(collection, after.get(), keys.after())));
    }

    /** Throws if a step changes a global index, so that its statement runs alone. */
    private static Step local(CollectionEntry collection, Step step) {
        GlobalIndexChanges.checkNone(collection, indexed(step.before()), indexed(step.after()));
        return step;
    }

    private static GlobalIndexChanges.@Nullable Image indexed(@Nullable Image image) {
        return image == null ? null : new GlobalIndexChanges.Image(image.document(), image.keys());
    }

    private Image image(CollectionEntry collection, RawDocument document) {
        return image(collection, document, unit.keys(collection, document));
    }

    private Image image(CollectionEntry collection, RawDocument document, List<DocumentKeys> keys) {
        heldKeys.add(keys);
        return new Image(document, keys, DocumentOwnership.shardKey(collection, document));
    }

    private boolean isFull(long bytes) {
        return bytes > WriteLimits.PROPOSAL_BYTES || heldKeys.isFull();
    }

    /** Returns a step's records and index entries, for the statements that follow it. */
    private ChangeList rows(CollectionEntry collection, Step step) {
        ChangeList rows = units.scratchChanges();
        RecordId id = Objects.requireNonNull(step.id());
        Image image = step.image();
        if (step.before() == null) {
            rows.insertCopy(collection, id, image.document(), image.keys());
        } else if (step.after() == null) {
            rows.deleteCopy(collection, id, image.document(), image.keys());
        } else {
            rows.replaceCopy(
                    collection,
                    id,
                    step.before().document(),
                    image.document(),
                    step.before().keys(),
                    image.keys());
        }
        return rows;
    }

    /** Locks a statement's documents and their new unique keys. If one is busy, the statement waits for it alone. */
    private boolean tryLock(CollectionEntry collection, Evaluated statement) {
        LockSet locks = unit.locks();
        locks.recordKeyPattern(collection.ident(), collection.ownership());
        List<IndexKey> keys = new ArrayList<>();
        for (Step step : statement.steps()) {
            if (step.id() != null
                    && !locks.tryDocument(
                            collection.ident(), step.id(), step.image().shardKey())) {
                return false;
            }
            for (int i = 0; step.after() != null && i < step.after().keys().size(); i++) {
                UniqueCheck.toLock(
                        step.after().keys().get(i),
                        step.before() == null
                                ? Set.of()
                                : step.before().keys().get(i).keys(),
                        keys);
            }
        }
        return locks.tryKeys(keys);
    }

    /** Adds the leading statements that are still valid, and returns their outcomes. */
    private List<EditOutcome> writeValid(
            CollectionEntry collection, List<Evaluated> locked, List<EditOutcome> outcomes) {
        Snapshot snapshot = unit.snapshot(); // Includes writes that held these locks earlier.
        Set<RecordId> validated = new HashSet<>();
        try (UniqueCheck unique = UniqueCheck.of(snapshot, collection)) {
            for (Evaluated statement : locked) {
                if (!isValid(snapshot, collection, statement, validated)) {
                    break;
                }
                write(unique, outcomes.size(), statement);
                outcomes.add(statement.outcome());
            }
        }
        return outcomes;
    }

    private boolean isValid(
            Snapshot snapshot, CollectionEntry collection, Evaluated statement, Set<RecordId> validated) {
        return statement.steps().stream()
                .allMatch(step -> step.id() == null || isValid(snapshot, collection, step, validated.add(step.id())));
    }

    /** Whether no other writer has changed the document, and it stays under its shard key on this shard. */
    private boolean isValid(Snapshot snapshot, CollectionEntry collection, Step step, boolean firstUse) {
        Image before = step.before();
        if (before != null) {
            if (firstUse
                    && !snapshot.document(collection, Objects.requireNonNull(step.id()))
                            .equals(Optional.of(before.document()))) {
                return false;
            }
            if (!Arrays.equals(
                    before.shardKey().orElse(null), step.image().shardKey().orElse(null))) {
                return false;
            }
        }
        CollectionEntry now = unit.catalog().byIdent(collection.ident()).orElse(collection);

        return DocumentOwnership.of(now, collection, step.image().shardKey()) == DocumentOwnership.OWNED;
    }

    /** Whether a statement must stay out of every critical section. An upsert's retry may be routed by another shard key. */
    private boolean excludesMigrations(CollectionEntry collection, Evaluated statement) {
        return statement.multi()
                || (statement.steps().getFirst().inserts()
                        && recorded.session().isRetryable()
                        && collection.ownership().isPresent());
    }

    /** Everything that can fail precedes the statement's first change. */
    private void write(UniqueCheck unique, int place, Evaluated statement) {
        List<Step> writes = statement.steps().stream().filter(Step::writes).toList();
        if (writes.isEmpty()) {
            recorded.idle(place, statement.outcome());
            return;
        }
        writes.forEach(step -> claimKeys(unique, step));
        recorded.recordResult(place, statement.outcome());
        recorded.attributeChanges(place, unit.changes(), operation);
        writes.forEach(step -> write(unique.collection(), step));
    }

    private void claimKeys(UniqueCheck unique, Step step) {
        CollectionEntry collection = unique.collection();
        RecordId id = Objects.requireNonNull(step.id());
        Image image = step.image();
        if (step.after() == null) {
            unique.free(id, image.keys());
        } else {
            unique.take(
                    id,
                    image.keys(),
                    step.before() == null ? List.of() : step.before().keys());
            image.shardKey()
                    .ifPresent(key -> checks.guard()
                            .wrote(collection, key, image.document().size()));
        }
    }

    private void write(CollectionEntry collection, Step step) {
        RecordId id = Objects.requireNonNull(step.id());
        Image image = step.image();
        ChangeList changes = unit.changes();
        changes.setEdit(step.edit());
        if (step.before() == null) {
            changes.insert(collection, id, image.document(), image.keys(), true);
        } else if (step.after() == null) {
            changes.delete(collection, id, image.document(), image.keys(), true);
        } else {
            changes.update(
                    collection,
                    id,
                    step.before().document(),
                    image.document(),
                    step.before().keys(),
                    image.keys(),
                    true);
        }
    }
}
