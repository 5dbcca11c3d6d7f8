package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.path.FieldPath;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.query.index.ChangedPaths;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexKeys;
import io.ostraka.query.index.IndexedPaths;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Makes the keys of documents, with indexes compiled once. Safe for many threads. */
public final class Indexer {
    private record Compiled(IndexDefinition definition, IndexKeys keys, IndexedPaths paths) {}

    private final RunContext context;

    private final CompiledDefinitions<Compiled> compiled = new CompiledDefinitions<>();

    /** @param context for partial indexes, whose filters read no clock */
    public Indexer(RunContext context) {
        this.context = context;
    }

    /**
     * The keys of a document in all indexes of a collection, building ones too, in the entry's order.
     *
     * @throws io.ostraka.core.error.CommandException 171 CannotIndexParallelArrays and the like
     */
    public List<DocumentKeys> keys(CollectionEntry collection, RawDocument document) {
        return keys(collection, document, Set.of());
    }

    /** Returns the keys of both versions of a record, without deriving them for the indexes that the update does not affect. */
    public UpdatedKeys keys(CollectionEntry collection, RecordId id, RawDocument before, RawDocument after) {
        Set<Integer> skipped = unaffected(collection, id, before, after);
        List<DocumentKeys> keysAfter = keys(collection, after, skipped);
        if (!skipped.isEmpty() && DocumentKeys.bytes(keysAfter) > WriteLimits.PROPOSAL_KEY_BYTES) {
            // The limit on a document's keys covers all its indexes, so that it can still be deleted.
            return new UpdatedKeys(keys(collection, before), keys(collection, after));
        }
        return new UpdatedKeys(keys(collection, before, skipped), keysAfter);
    }

    /** Returns the idents of the indexes whose entries stay. Every entry holds the record's key. */
    private Set<Integer> unaffected(CollectionEntry collection, RecordId id, RawDocument before, RawDocument after) {
        Set<Integer> idents = new HashSet<>();
        if (collection.indexes().size() <= 1 || collection.relocates(id, after)) {
            return idents;
        }
        Optional<Set<FieldPath>> changed = ChangedPaths.between(before, after);
        for (IndexEntry index : collection.indexes()) {
            index.checkWritable();
            if (changed.isPresent()
                    && maySkip(collection, index)
                    && !compile(index).paths().includesAny(changed.get())) {
                if (CheckedMode.ENABLED) {
                    checkUnaffected(index, before, after);
                }
                idents.add(index.ident());
            }
        }
        return idents;
    }

    /** A change of the shard key needs the keys of the {@code _id} index and of global indexes, even if they stay. */
    private static boolean maySkip(CollectionEntry collection, IndexEntry index) {
        return index.isReady()
                && !index.definition().isId()
                && collection.globalIndexes().stream()
                        .noneMatch(global -> global.name().equals(index.name()));
    }

    private void checkUnaffected(IndexEntry index, RawDocument before, RawDocument after) {
        CheckedMode.that(
                compiled(index).of(before).isIdenticalTo(compiled(index).of(after)),
                "an update skips index %s, but changes its keys",
                index.name());
    }

    private List<DocumentKeys> keys(CollectionEntry collection, RawDocument document, Set<Integer> skipped) {
        List<DocumentKeys> all = new ArrayList<>(collection.indexes().size());
        long bytes = 0;
        for (IndexEntry index : collection.indexes()) {
            index.checkWritable();
            DocumentKeys keys = skipped.contains(index.ident())
                    ? new DocumentKeys(index, Set.of(), 0)
                    : keys(collection, index, document);
            bytes += keys.bytes();
            WriteLimits.checkKeyBytes(bytes);
            all.add(keys);
        }
        return all;
    }

    /** The keys of a document in one index. */
    public DocumentKeys keys(IndexEntry index, RawDocument document) {
        IndexKeys.Keys keys = compiled(index).of(document);
        // Nearly always one.
        Set<KeyString> each =
                keys.keys().size() == 1 ? Set.of(keys.keys().iterator().next()) : new HashSet<>(keys.keys());
        return new DocumentKeys(index, each, keys.multikey());
    }

    /** Returns the keys of a document in one index, with the size that they have in the collection's layout. */
    public DocumentKeys keys(CollectionEntry collection, IndexEntry index, RawDocument document) {
        DocumentKeys keys = keys(index, document);
        Set<KeyString> each = keys.keys();
        if (each.size() <= 1 || collection.order().isEmpty()) {
            return keys;
        }
        int orderKeyBytes = collection.order().get().keyOf(document).bytes().length;
        if ((long) orderKeyBytes * each.size() > WriteLimits.REPEATED_ORDER_KEY_BYTES) {
            throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                    "A document has %d entries in index '%s', and each repeats its shard key or clustered _id of %d bytes, which exceeds %d bytes. Use a shorter key, fewer array elements or the layout 'insertion'.",
                    each.size(), index.name(), orderKeyBytes, WriteLimits.REPEATED_ORDER_KEY_BYTES);
        }
        return new DocumentKeys(index, each, keys.multikey(), orderKeyBytes);
    }

    /** Returns an index's key generator. A later primary can reuse the ident of an index that was never committed. */
    public IndexKeys compiled(IndexEntry index) {
        return compile(index).keys();
    }

    @SuppressWarnings("ReferenceEquality") // Equal definitions can differ in their hash function.
    private Compiled compile(IndexEntry index) {
        IndexDefinition definition = index.definition();
        Compiled known = compiled.get(index.ident());
        if (known != null && known.definition() == definition) {
            return known;
        }
        Compiled fresh = new Compiled(definition, IndexKeys.of(definition, context), new IndexedPaths(definition));
        return compiled.put(index.ident(), definition.toDocument(), fresh);
    }

    /** Discards the compiled forms of indexes that the catalog lacks. */
    public void retain(Catalog catalog) {
        compiled.retain(catalog);
    }
}
