package io.ostraka.node.write;

import io.ostraka.command.request.write.Bypass;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Ids;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.SearchService;
import io.ostraka.query.search.SearchIndexSpec;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Turns a client's documents into those that are stored, and applies the collection's validator. Thread-safe. */
@NullMarked
public final class DocumentPreparer {
    private final Ids ids;
    private final Validators validators;
    private final Supplier<SearchService> search;
    private final PlacementGuard guard;

    /** Supplies the value that replaces a timestamp of zero. */
    private final LongSupplier timestamps;

    public DocumentPreparer(
            Ids ids,
            Validators validators,
            Supplier<SearchService> search,
            PlacementGuard guard,
            LongSupplier timestamps) {
        this.guard = guard;
        this.search = search;
        this.ids = ids;
        this.validators = validators;
        this.timestamps = timestamps;
    }

    /** Returns a preparer that skips the steps that a command bypasses. */
    public DocumentPreparer bypassing(Bypass bypass) {
        return new DocumentPreparer(
                ids,
                bypass.validation() ? Validators.NONE : validators,
                search,
                guard,
                bypass.emptyTimestamps() ? () -> 0 : timestamps);
    }

    /** Returns a new document as it is stored, with its {@code _id} first. It may share the request's array. */
    public RawDocument prepare(CollectionEntry collection, RawDocument document) {
        return NewDocument.prepare(Buckets.normalize(collection, document), ids, timestamps);
    }

    /** Prepares an upsert's document. Its zero timestamps stay, because those of a replacement were filled in when it was parsed. */
    public RawDocument prepareUpsert(CollectionEntry collection, RawDocument document) {
        return NewDocument.prepare(Buckets.normalize(collection, document), ids, () -> 0);
    }

    /** Fills in the empty timestamps of a replacement document. */
    public RawDocument fillTimestamps(RawDocument document) {
        return NewDocument.dated(document, timestamps);
    }

    /** Throws DocumentValidationFailure if the validator rejects a new document. */
    public void validate(CollectionEntry collection, RawDocument document, Operation operation) {
        validators.check(collection, document, operation);
        checkSearchable(collection, document);
        guard.checkZone(operation, collection, Optional.empty(), document);
    }

    /** Throws DocumentValidationFailure if the validator rejects an update. */
    public void validate(CollectionEntry collection, RawDocument before, RawDocument after, Operation operation) {
        validators.check(collection, before, after, operation);
        checkSearchable(collection, after);
        guard.checkZone(operation, collection, Optional.of(before), after);
    }

    /** Throws BadValue if a search index could not hold the document. No command bypasses this. */
    private void checkSearchable(CollectionEntry collection, RawDocument document) {
        for (SearchIndexSpec index : collection.parsedOptions().searchIndexes()) {
            search.get().checkIndexable(index, document);
        }
    }
}
