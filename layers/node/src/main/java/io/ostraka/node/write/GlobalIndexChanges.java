package io.ostraka.node.write;

import io.ostraka.command.transaction.EntryChanges;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.GlobalIndexEntry;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.query.plan.GlobalIndexBounds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Collects the entry changes of a transaction's statement. {@link ChangeList} passes every write of an owned document through it,
 * or rejects the write if no router will apply them. Not thread-safe.
 */
@NullMarked
public final class GlobalIndexChanges {
    /** They must fit in the statement's reply. */
    private static final int MAX_BYTES = 15 << 20;

    /** Over all global indexes. Removals have a bounded size, so one statement can always replace or delete a document. */
    private static final int MAX_DOCUMENT_ENTRIES = 10_000;

    /** Leaves room for the removals of an update, or for the earlier documents of a build's batch. */
    private static final int MAX_DOCUMENT_BYTES = 10 << 20;

    private static final KeyString NO_KEY = new KeyString(new byte[0], new byte[0]);

    /** A version of a document, with its keys in the local indexes. */
    public record Image(RawDocument document, List<DocumentKeys> keys) {}

    private final Map<GlobalIndex, List<EntryChanges.Change>> collected = new LinkedHashMap<>();
    private int position;
    private long bytes;

    /** Returns the error that makes a router repeat a write in a transaction. */
    public static CommandException needsRouter(CollectionEntry collection) {
        return ErrorCode.WOULD_CHANGE_OWNING_SHARD.because(
                "The write changes a global index of %s, which needs a transaction across shards. Send it through a router of this release.",
                collection.namespace());
    }

    /** Throws {@link #needsRouter} if a write changes an entry. Null stands for no document. */
    public static void checkNone(CollectionEntry collection, @Nullable Image before, @Nullable Image after) {
        for (GlobalIndex index : collection.globalIndexes()) {
            if (index.isIdIndex()) {
                if (changesIdEntries(collection, index, before, after)) {
                    throw needsRouter(collection);
                }
                continue;
            }
            Set<KeyString> old = keys(collection, index, before).keys();
            if (!old.equals(keys(collection, index, after).keys())
                    || (!old.isEmpty() && !hasSameShardKey(collection, before, after))) {
                throw needsRouter(collection);
            }
        }
    }

    private static boolean changesIdEntries(
            CollectionEntry collection, GlobalIndex index, @Nullable Image before, @Nullable Image after) {
        return IdEntries.areChanged(
                collection,
                index.idHash().orElseThrow(),
                before == null ? null : before.document,
                after == null ? null : after.document);
    }

    void addWrite(CollectionEntry collection, @Nullable Image before, @Nullable Image after) {
        for (GlobalIndex index : collection.globalIndexes()) {
            if (index.isIdIndex()) {
                if (changesIdEntries(collection, index, before, after)) {
                    addIdEntries(EntryChanges.Kind.REMOVE, collection, index, before);
                    addIdEntries(EntryChanges.Kind.ADD, collection, index, after);
                }
                continue;
            }
            boolean stays = hasSameShardKey(collection, before, after);
            if (before != null) {
                add(
                        EntryChanges.Kind.REMOVE,
                        collection,
                        index,
                        before,
                        stays ? keys(collection, index, after).keys() : Set.of());
            }
            if (after != null) {
                add(
                        EntryChanges.Kind.ADD,
                        collection,
                        index,
                        after,
                        stays ? keys(collection, index, before).keys() : Set.of());
            }
        }
    }

    /** Adds a change for each of a document's entries in an ID index. */
    public void addIdEntries(
            EntryChanges.Kind kind, CollectionEntry collection, GlobalIndex index, @Nullable Image image) {
        if (image != null) {
            KeyString key = kind == EntryChanges.Kind.REMOVE
                    ? NO_KEY
                    : collection.collation().key(image.document.find("_id"));
            IdEntries.of(collection, index, image.document)
                    .forEach(entry -> collect(collection, index, new EntryChanges.Change(kind, entry, key, position)));
        }
    }

    /** Adds a change for each of a document's keys, apart from the {@code unchanged} ones. */
    public void add(
            EntryChanges.Kind kind,
            CollectionEntry collection,
            GlobalIndex index,
            Image image,
            Set<KeyString> unchanged) {
        DocumentKeys keys = keys(collection, index, image);
        if (unchanged.containsAll(keys.keys())) {
            return;
        }
        boolean removes = kind == EntryChanges.Kind.REMOVE;
        byte[] shardKey = collection.ownership().orElseThrow().key().keyOfStored(image.document);
        if (!removes) {
            checkDocumentLimits(collection, image, shardKey);
        } else if (!index.readable() && keys.keys().size() > MAX_DOCUMENT_ENTRIES) {
            return; // The document predates the build, which cannot have indexed it.
        }
        Function<KeyString, GlobalIndexEntry> entries = entries(
                collection, keys.index(), image.document, removes ? GlobalIndexEntry.abbreviate(shardKey) : shardKey);
        for (KeyString key : keys.keys()) {
            if (!unchanged.contains(key)) {
                collect(
                        collection,
                        index,
                        new EntryChanges.Change(kind, entries.apply(key), removes ? NO_KEY : key, position));
            }
        }
    }

    private void collect(CollectionEntry collection, GlobalIndex index, EntryChanges.Change change) {
        collected.computeIfAbsent(index, _ -> new ArrayList<>()).add(change);
        bytes += change.bytes();
        if (bytes > MAX_BYTES) {
            throw ErrorCode.TRANSACTION_TOO_LARGE.because(
                    "The statement changes more than %d MB of global index entries of %s on one shard. Write fewer documents or values at once.",
                    MAX_BYTES >> 20, collection.namespace());
        }
    }

    private static void checkDocumentLimits(CollectionEntry collection, Image image, byte[] shardKey) {
        LongSummaryStatistics sizes = collection.globalIndexes().stream()
                .filter(index -> !index.isIdIndex())
                .flatMap(index -> keys(collection, index, image).keys().stream())
                .mapToLong(key -> EntryChanges.Change.bytes(shardKey, key))
                .summaryStatistics();
        if (sizes.getCount() > MAX_DOCUMENT_ENTRIES || sizes.getSum() > MAX_DOCUMENT_BYTES) {
            throw ErrorCode.TRANSACTION_TOO_LARGE.because(
                    "Document %.200s of %s needs %d global index entries of %d bytes in total. The limit for one document is %d entries and %d MB.",
                    new BsonDocument("_id", image.document.get("_id")),
                    collection.namespace(),
                    sizes.getCount(),
                    sizes.getSum(),
                    MAX_DOCUMENT_ENTRIES,
                    MAX_DOCUMENT_BYTES >> 20);
        }
    }

    /** Rejects a change to a local index that this shard needs for a global one. */
    public static void checkNotGlobal(CollectionEntry collection, IndexEntry index) {
        // A shard without chunks is not notified when a global index is dropped.
        if (collection.globalIndexes().stream().anyMatch(global -> global.name().equals(index.name()))
                && !collection.ownership().orElseThrow().owned().isEmpty()) {
            throw ErrorCode.INVALID_OPTIONS.because(
                    "Cannot modify or drop global index %s of %s on one shard. Send the command through a router.",
                    index.name(), collection.namespace());
        }
    }

    /** Maps each of a document's keys in a local index to its entry. */
    public static Function<KeyString, GlobalIndexEntry> entries(
            CollectionEntry collection, IndexEntry index, RawDocument document) {
        return entries(
                collection,
                index,
                document,
                collection.ownership().orElseThrow().key().keyOfStored(document));
    }

    private static Function<KeyString, GlobalIndexEntry> entries(
            CollectionEntry collection, IndexEntry index, RawDocument document, byte[] shardKey) {
        return GlobalIndexEntry.ofDocument(
                        index.guardsKeys(),
                        document.get("_id"),
                        GlobalIndexEntry.layoutOf(
                                collection.uuid(),
                                collection.ownership().orElseThrow().key()),
                        shardKey)
                .compose(key -> key.decode(index.definition().descending()));
    }

    /** Returns the local index from whose keys the entries are computed. */
    public static IndexEntry local(CollectionEntry collection, GlobalIndex index) {
        return collection
                .index(index.name())
                .filter(found -> found.definition().collation().isSimple() || GlobalIndexBounds.hasCurrentKeys(index))
                .orElseThrow(() -> ErrorCode.ILLEGAL_OPERATION.because(
                        "Global index %s of %s cannot be maintained: it is missing on this shard, or was built with another ICU version. Drop it and create it again through a router.",
                        index.name(), collection.namespace()));
    }

    private static DocumentKeys keys(CollectionEntry collection, GlobalIndex index, @Nullable Image image) {
        IndexEntry local = local(collection, index);
        return image == null
                ? new DocumentKeys(local, Set.of(), 0)
                : image.keys.stream()
                        .filter(keys -> keys.index().ident() == local.ident())
                        .findFirst()
                        .orElseThrow();
    }

    private static boolean hasSameShardKey(CollectionEntry collection, @Nullable Image before, @Nullable Image after) {
        ShardKey key = collection.ownership().orElseThrow().key();
        return before != null
                && after != null
                && Arrays.equals(key.keyOfStored(before.document), key.keyOfStored(after.document));
    }

    /** Attributes the following changes to the statement at a position of its command. */
    public void atPosition(int next) {
        position = next;
    }

    public long bytes() {
        return bytes;
    }

    /** Removes and returns the changes. */
    public List<EntryChanges> drain() {
        List<EntryChanges> all = new ArrayList<>();
        collected.forEach((index, changes) -> all.add(new EntryChanges(index, changes)));
        collected.clear();
        position = 0;
        bytes = 0;
        return all;
    }
}
