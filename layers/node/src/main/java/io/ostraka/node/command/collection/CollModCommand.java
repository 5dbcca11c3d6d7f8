package io.ostraka.node.command.collection;

import static io.ostraka.core.error.ErrorCode.AMBIGUOUS_INDEX_KEY_PATTERN;
import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.INDEX_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.catalog.CollModRequest;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ListedOptions;
import io.ostraka.node.catalog.ResolvedView;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.index.IndexDefinition;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/**
 * Implements {@code collMod}.
 *
 * <pre>
 * { collMod: name, validator?, validationLevel?, validationAction?, cappedSize?, cappedMax?, changeStreamPreAndPostImages?: { enabled }, index: { name | keyPattern, hidden?, expireAfterSeconds?, prepareUnique?, unique?, forceNonUnique? }?,
 *   expireAfterSeconds?, timeseries?, dryRun? }
 * { collMod: view, viewOn: name, pipeline: [ … ] }
 *   →  { hidden_old?, hidden_new?, expireAfterSeconds_old?, expireAfterSeconds_new? }
 * </pre>
 *
 * Existing documents are checked only when an index becomes unique. That requires {@code prepareUnique}, which
 * prevents new duplicates.
 */
public final class CollModCommand extends DeclaredCommand<CollModRequest> {
    private final SnapshotOpener reading;
    private final Snapshots snapshots;
    private final PlacementGuard guard;
    private final CollectionWriter collectionWriter;

    public CollModCommand(
            SnapshotOpener reading, Snapshots snapshots, PlacementGuard guard, CollectionWriter collectionWriter) {
        super(CatalogSpecs.COLL_MOD);
        this.reading = reading;
        this.snapshots = snapshots;
        this.guard = guard;
        this.collectionWriter = collectionWriter;
    }

    @Override
    public RawDocument run(CollModRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        guard.arrive(operation, namespace);
        if (Buckets.isName(namespace) && snapshots.catalog().find(namespace).isEmpty()) {
            throw ErrorCode.INVALID_NAMESPACE.because(
                    "Cannot run collMod on %s. Run it on the time series collection.", namespace);
        }
        Optional<IndexDefinition> checked = request.index()
                .filter(CollModRequest.Index::unique)
                .map(index -> checkConvertible(namespace, index, operation));
        if (checked.isPresent() && request.dryRun()) {
            return RawDocument.EMPTY;
        }
        CollectionWriter.Modification modification = new CollectionWriter.Modification(
                entry -> options(request, entry),
                request.index()
                        .map(change -> new CollectionWriter.IndexChange(
                                entry -> find(entry, change),
                                definition -> {
                                    checked.ifPresent(scanned -> checkNotModified(scanned, definition));
                                    return changed(definition, change);
                                },
                                definition -> options(definition, change))));
        Optional<CollectionWriter.ModifiedIndex> modified =
                collectionWriter.modify(namespace, modification, command(operation), operation);
        RawBuilder reply = new RawBuilder();
        modified.ifPresent(index -> show(reply, request.index().orElseThrow(), index));
        return reply.build();
    }

    /** Compares by identity: an equal definition may have lacked {@code prepareUnique} since the scan. */
    @SuppressWarnings("ReferenceEquality")
    private static void checkNotModified(IndexDefinition scanned, IndexDefinition now) {
        if (scanned != now && !now.unique() && !now.isId()) {
            throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "collMod cannot make index '%s' unique: it changed during the check for duplicates. Retry.",
                    now.name());
        }
    }

    private IndexDefinition checkConvertible(Namespace namespace, CollModRequest.Index wanted, Operation operation) {
        try (SnapshotOpener.Opened opened = reading.open(operation, namespace)) {
            CollectionEntry entry = opened.snapshot().catalog().get(namespace);
            IndexEntry index = find(entry, wanted);
            if (index.isUnique()) {
                return index.definition();
            }
            if (!index.isReady()) {
                entry.checkNoIndexBuild("modify an index of");
            }
            checkPrepared(index.definition());
            new DuplicateKeyFinder(opened.snapshot(), entry, index, operation).refuse();
            return index.definition();
        }
    }

    private static void checkPrepared(IndexDefinition index) {
        if (index.uniqueness() != IndexDefinition.Uniqueness.PREPARED) {
            throw INVALID_OPTIONS.because(
                    "Cannot make index unique with 'prepareUnique=false'. Run collMod to set it first.");
        }
    }

    private BsonDocument options(CollModRequest request, CollectionEntry entry) {

        boolean changesView = request.viewOn().isPresent() || request.pipeline().isPresent();
        if (entry.isView() && request.preImages().isPresent()) {
            throw INVALID_OPTIONS.because("option not supported on a view: '%s'", CollectionEntry.PRE_IMAGES);
        }
        boolean changesCollection = Stream.of(
                                request.index(),
                                request.validator(),
                                request.validationLevel(),
                                request.validationAction(),
                                request.timeseries())
                        .anyMatch(Optional::isPresent)
                || Stream.of(request.cappedSize(), request.cappedMax(), request.expireAfterSeconds())
                        .anyMatch(OptionalLong::isPresent);
        if (entry.isView() ? changesCollection : changesView) {
            throw INVALID_OPTIONS.because(
                    "%s",
                    !entry.isView()
                            ? "option not supported on a collection: 'viewOn' and 'pipeline' apply only to views"
                            : "option not supported on a view: only 'viewOn' and 'pipeline' can be changed");
        }
        if (!entry.isView()) {
            BsonDocument changed = CollectionOptions.validated(
                    CollectionOptions.imaged(
                            CollectionTypeOptions.changed(
                                    CappedBounds.changed(entry, request.cappedSize(), request.cappedMax()), request),
                            request.database(),
                            request.preImages()),
                    request.database(),
                    request.validator(),
                    request.validationLevel(),
                    request.validationAction());
            boolean validation = request.validator().isPresent()
                    || request.validationLevel().isPresent()
                    || request.validationAction().isPresent();
            return validation ? ListedOptions.withValidationDefaults(changed) : changed;
        }
        String source = request.viewOn()
                .orElseGet(() -> entry.options().getString("viewOn").getValue());
        List<RawDocument> pipeline = request.pipeline()
                .orElseGet(() -> entry.options().getArray("pipeline").stream()
                        .map(stage -> RawDocument.of(stage.asDocument()))
                        .toList());
        BsonDocument options =
                CollectionOptions.view(entry.options(), entry.namespace(), source, Optional.of(pipeline));
        ResolvedView.check(snapshots.catalog(), entry.namespace(), options);
        return options;
    }

    private static BsonDocument command(Operation operation) {
        BsonDocument command = operation.request().toBson();
        command.keySet().removeIf(name -> Fields.isGeneric(name) || name.equals("collectionUUID"));
        return command;
    }

    private static IndexEntry find(CollectionEntry entry, CollModRequest.Index wanted) {
        if (wanted.name().isPresent()) {
            return entry.index(wanted.name().get())
                    .orElseThrow(() -> INDEX_NOT_FOUND.because(
                            "cannot find index %s for ns %s", wanted.name().get(), entry.namespace()));
        }
        RawDocument pattern = wanted.keyPattern().orElseThrow();
        List<IndexEntry> found = IndexDefinition.withKey(entry.listedIndexes(), IndexEntry::definition, pattern);
        if (found.isEmpty()) {
            throw INDEX_NOT_FOUND.because("cannot find index %s for ns %s", pattern, entry.namespace());
        }
        if (found.size() > 1) {
            throw AMBIGUOUS_INDEX_KEY_PATTERN.because(
                    "index keyPattern %s matches %d indexes, must use index name", pattern, found.size());
        }
        return found.getFirst();
    }

    private static IndexDefinition changed(IndexDefinition before, CollModRequest.Index change) {
        IndexDefinition after = before;
        if (change.hidden().isPresent()) {
            if (change.hidden().get() && before.isId()) {
                throw BAD_VALUE.because("can't hide _id index");
            }
            after = after.withHidden(change.hidden().get());
        }
        if (change.expireAfterSeconds().isPresent()) {

            if (!before.isOrdered()) {
                throw INVALID_OPTIONS.because(
                        "The text, geospatial or wildcard index '%s' cannot expire documents", before.name());
            }
            if (before.isId() || before.fields().size() > 1) {
                throw INVALID_OPTIONS.because(
                        "TTL indexes must be single-field indexes on a field other than _id, not %s",
                        before.keyPattern());
            }

            after = after.withExpireAfterSeconds(change.expireAfterSeconds());
        }
        after = guarded(after, change);
        // Parsing rejects options that this index type cannot have. Its result lacks the hash function and text
        // folding.
        var _ = IndexDefinition.parse(after.toDocument());
        return after;
    }

    private static IndexDefinition guarded(IndexDefinition before, CollModRequest.Index change) {
        if (before.isId()) {
            return before;
        }
        if (!before.isOrdered()
                && !before.unique()
                && (change.unique() || change.prepareUnique().orElse(false))) {
            throw INVALID_OPTIONS.because(
                    "collMod cannot make the text, geospatial or wildcard index '%s' unique", before.name());
        }
        if (change.forceNonUnique() && before.unique()) {
            return before.withUniqueness(IndexDefinition.Uniqueness.NONE);
        }
        if (change.unique() && !before.unique()) {
            checkPrepared(before); // Checks that prepareUnique is still set.
            return before.withUniqueness(IndexDefinition.Uniqueness.UNIQUE);
        }
        if (change.prepareUnique().isPresent() && !before.unique()) {
            return before.withUniqueness(
                    change.prepareUnique().get()
                            ? IndexDefinition.Uniqueness.PREPARED
                            : IndexDefinition.Uniqueness.NONE);
        }
        return before;
    }

    /** Returns the index's values for the options being changed. */
    private static BsonDocument options(IndexDefinition index, CollModRequest.Index change) {
        BsonDocument options = new BsonDocument();
        change.hidden().ifPresent(_ -> options.put("hidden", BsonBoolean.valueOf(index.hidden())));
        if (change.expireAfterSeconds().isPresent()) {
            index.expireAfterSeconds().ifPresent(seconds -> options.put("expireAfterSeconds", new BsonInt64(seconds)));
        }
        return options;
    }

    private static void show(RawBuilder reply, CollModRequest.Index change, CollectionWriter.ModifiedIndex index) {
        change.hidden()
                .filter(hidden -> hidden != index.before().hidden())
                .ifPresent(hidden ->
                        reply.put("hidden_old", index.before().hidden()).put("hidden_new", hidden));
        change.expireAfterSeconds().ifPresent(seconds -> {
            index.before().expireAfterSeconds().ifPresent(before -> reply.put("expireAfterSeconds_old", before));
            reply.put("expireAfterSeconds_new", seconds);
        });
        boolean uniquenessChanged = index.before().uniqueness() != index.after().uniqueness();
        change.prepareUnique()
                .filter(_ -> uniquenessChanged)
                .ifPresent(prepared -> reply.put(
                                "prepareUnique_old", index.before().uniqueness() == IndexDefinition.Uniqueness.PREPARED)
                        .put("prepareUnique_new", prepared));
        if (change.forceNonUnique() && uniquenessChanged) {
            reply.put("forceNonUnique_new", true);
        }
        if (change.unique() && uniquenessChanged) {
            reply.put("unique_new", true);
        }
    }
}
