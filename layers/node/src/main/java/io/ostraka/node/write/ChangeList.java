package io.ostraka.node.write;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.Check;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Effect;
import io.ostraka.core.operation.Effects;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.Difference;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.change.Proposal;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.query.index.Multikey;
import io.ostraka.storage.Seal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.jspecify.annotations.Nullable;

/** The Changes of one proposal being evaluated: records, index entries, counters and oplog rows kept in step. One thread. */
public final class ChangeList {

    private static final int MIN_PATCHED_BYTES = 4 << 10;

    private final List<Change> changes = new ArrayList<>();

    /** What the log gets instead of the changes at these positions. */
    private final Map<Integer, Change.PatchRecord> patches = new HashMap<>();

    private final Map<Integer, Change.Count> counts = new LinkedHashMap<>();
    private final Set<CatalogChange.AddMultikey> multikeys = new HashSet<>();
    private final Effects effects = new Effects();
    private final long wallMillis;
    private final boolean moved;
    private final boolean versioned;
    private final Optional<SharedHeaders> headers;
    private Optional<OplogRow.Statement> statement = Optional.empty();
    private boolean replaces;
    private RawDocument operators = RawDocument.EMPTY;
    private Consumer<CollectionEntry> onDivergentKey = _ -> {};
    private Runnable whenRefused = () -> {};
    private Runnable whenApplied = () -> {};
    private long bytes;
    /** The {@link #patchedBytes} of the prepared transaction that this list stores or commits. */
    private long carriedBytes;

    private int records;
    private Optional<ProposalCodec.Draft> draft = Optional.empty();
    private int drafted;
    private int pendingStep;
    private int documentRows;
    private boolean editsDocuments;
    private boolean hasTable;

    /** Whether a row belongs to a transaction, a command or the server's metadata. */
    private boolean needsOneEntry;

    private boolean ofTransaction;
    private final DiskDemand disk = new DiskDemand();
    private Optional<GlobalIndexChanges> entryChanges = Optional.empty();

    /**
     * @param wallMillis for the oplog rows
     * @param moved whether the mover writes: its rows are marked
     * @param format the data format version that may be written
     */
    public ChangeList(long wallMillis, boolean moved, int format) {
        versioned = DataFormat.VERSIONED_PROPOSALS.isAllowedIn(format);
        headers = DataFormat.OPLOG_RUNS.isAllowedIn(format)
                ? Optional.of(new SharedHeaders(wallMillis, moved))
                : Optional.empty();
        this.wallMillis = wallMillis;
        this.moved = moved;
    }

    public boolean isEmpty() {
        return changes.isEmpty() && counts.values().stream().allMatch(Change.Count::isZero);
    }

    /** The audited changes that no operation has reported yet. */
    public Effects effects() {
        return effects;
    }

    /** Documents put or deleted, book-keeping aside. */
    public int records() {
        return records;
    }

    /** What it has so far, counters aside. */
    public List<Change> soFar() {
        return changes;
    }

    /** About the bytes it will have in the log. */
    public long bytes() {
        return bytes;
    }

    /** Returns the size with whole documents if the log gets patches instead, and otherwise 0. */
    public long patchedBytes() {
        return patches.isEmpty() ? carriedBytes : bytes;
    }

    /** Returns the size that counts against the disk reserve. A prepare counts the whole documents of its commit. */
    long diskBytes() {
        return needsDiskSpace() ? Math.max(bytes, carriedBytes) : bytes;
    }

    /** Throws TransactionTooLarge if a transaction may not modify this many bytes. */
    public void checkTransaction(long size) {
        long limit = versioned ? WriteLimits.TRANSACTION_BYTES : WriteLimits.MIN_TRANSACTION_BYTES;
        if (size > limit) {
            throw ErrorCode.TRANSACTION_TOO_LARGE.because(
                    "The transaction modifies more than %d MB. Split it into smaller transactions.", limit >> 20);
        }
    }

    /** Whether the disk reserve applies. Deletions, and the server's own records that they need, may use the reserve. */
    public boolean needsDiskSpace() {
        return disk.addsData();
    }

    DiskDemand disk() {
        return disk;
    }

    /** Declares that this list stores the changes of another. */
    public void carries(ChangeList other) {
        disk.add(other.disk);
        carriedBytes = other.patchedBytes();
        ofTransaction = true;
    }

    private void addsTo(CollectionEntry collection) {
        disk.addData(isMetadata(collection));
    }

    private static boolean isMetadata(CollectionEntry collection) {
        String database = collection.namespace().database();
        return database.equals("config") || database.equals("admin") || database.equals("local");
    }

    /** Sets the edit that the following updates are logged as. */
    public void editedBy(Edit edit) {
        replaces = edit.replaces();
        operators = edit.operators();
    }

    /** Sets the position of the following oplog entries within a routed transaction; 0 if it is unknown. */
    public void atStep(int step) {
        pendingStep = versioned ? step : 0;
        ofTransaction = true;
    }

    private void markStep() {
        if (pendingStep > 0) {
            changes.add(new Change.EventStep(pendingStep));
            pendingStep = 0;
        }
    }

    /** Rows that follow are of this statement. */
    public void under(Optional<OplogRow.Statement> of) {
        statement = of;
    }

    /** Sets the listener for documents that {@link DivergentKeys} tracks. */
    ChangeList onDivergentKey(Consumer<CollectionEntry> listener) {
        onDivergentKey = listener;
        return this;
    }

    /** What to do when the proposal was never appended. */
    public void whenRefused(Runnable action) {
        whenRefused = action;
    }

    /** What to do when the proposal was applied while its proposer still waited. */
    public void whenApplied(Runnable action) {
        whenApplied = action;
    }

    void applied() {
        whenApplied.run();
    }

    void refused() {
        whenRefused.run();
    }

    /**
     * Puts a document of the server's own book-keeping, without a row in the oplog: whoever follows the oplog learns of it
     * from the rows of what it is about.
     */
    public void book(CollectionEntry collection, RecordId id, RawDocument document, List<DocumentKeys> keys) {
        putNew(collection, id, document, keys, true);
    }

    /** The same for one whose last field is to be the time of the proposal. */
    public void bookStamped(CollectionEntry collection, RecordId id, RawDocument document, List<DocumentKeys> keys) {
        changes.add(new Change.PutStamped(collection.ident(), id, document, versioned));
        bytes += document.size() + 16;
        keys.forEach(each -> add(collection, each, each.keys(), id));
        // It is counted where its last field is known.
    }

    /** Adds what was evaluated before, to an empty list: rows name documents by their place. */
    public void again(List<Change> evaluated, long patchedBytes) {
        carriedBytes = patchedBytes;
        Check.that(changes.isEmpty(), "changes that were evaluated before come first");
        ofTransaction = true;
        for (Change each : evaluated) {
            if (each instanceof Change.Count count) {
                add(count);
            } else {
                changes.add(each);
            }
        }
    }

    /** The same over one that is there, whose keys stay as they are. */
    public void bookAgain(CollectionEntry collection, RecordId id, RawDocument before, RawDocument after) {
        int unused = put(collection, id, after);
        count(collection, DocumentSum.of(after).minus(DocumentSum.of(before)), true);
    }

    /** Takes such a document away. */
    public void unbook(CollectionEntry collection, RecordId id, RawDocument document, List<DocumentKeys> keys) {
        takeAway(collection, id, document, keys, true);
    }

    public void insert(
            CollectionEntry collection, RecordId id, RawDocument document, List<DocumentKeys> keys, boolean owned) {
        if (owned && !collection.globalIndexes().isEmpty()) {
            changeEntries(collection, null, new GlobalIndexChanges.Image(document, keys));
        }
        addsTo(collection);
        int at = putNew(collection, id, document, keys, owned);
        records++;
        row(collection, OplogRow.Kind.INSERT, id, document, at, Optional.empty(), Optional.empty());
    }

    /**
     * Puts a document of a collection nobody sees yet, without a row in the oplog: who follows the collection it is to
     * replace has seen it there.
     */
    public void copy(CollectionEntry collection, RecordId id, RawDocument document, List<DocumentKeys> keys) {
        addsTo(collection);
        int unused = putNew(collection, id, document, keys, false);
        records++;
    }

    /** The same over one that is there. */
    public void copyOver(
            CollectionEntry collection,
            RecordId id,
            RawDocument before,
            RawDocument after,
            List<DocumentKeys> keysBefore,
            List<DocumentKeys> keysAfter) {
        int unused = putOver(collection, id, before, after, keysBefore, keysAfter, false);
    }

    /** Takes such a document away. */
    public void uncopy(CollectionEntry collection, RecordId id, RawDocument document, List<DocumentKeys> keys) {
        takeAway(collection, id, document, keys, false);
        records++;
    }

    /** Replaces the changes so far, counters aside, with equivalent ones that carry the records in a table file. */
    void replaceWithTable(List<Change> packed) {
        changes.clear();
        changes.addAll(packed);
        hasTable = true;
    }

    /** Allows writes that change global indexes, because a router will apply the collected changes. */
    public void collectEntryChanges(GlobalIndexChanges collector) {
        entryChanges = Optional.of(collector);
    }

    private void changeEntries(
            CollectionEntry collection,
            GlobalIndexChanges.@Nullable Image before,
            GlobalIndexChanges.@Nullable Image after) {
        entryChanges.ifPresentOrElse(
                collector -> collector.addWrite(collection, before, after),
                () -> GlobalIndexChanges.checkNone(collection, before, after));
    }

    private int putNew(
            CollectionEntry collection, RecordId id, RawDocument document, List<DocumentKeys> keys, boolean owned) {
        Check.that(id.hasOrderKey() == collection.order().isPresent(), "a record has its collection's layout");
        int at = put(collection, id, document);
        if (collection.hasLocators()) {
            changes.add(Change.PutEntry.locator(collection.ident(), id));
            bytes += 2L * id.toByteArray().length;
        }
        keys.forEach(each -> add(collection, each, each.keys(), id));
        count(collection, DocumentSum.of(document), owned);
        return at;
    }

    /** Updates a record that keeps its ID. */
    public void update(
            CollectionEntry collection,
            RecordId id,
            RawDocument before,
            RawDocument after,
            List<DocumentKeys> keysBefore,
            List<DocumentKeys> keysAfter,
            boolean owned) {
        update(collection, id, id, before, after, keysBefore, keysAfter, owned);
    }

    /** Updates a record, and moves it if the IDs differ. Either way, the oplog shows one update. */
    public void update(
            CollectionEntry collection,
            RecordId previous,
            RecordId id,
            RawDocument before,
            RawDocument after,
            List<DocumentKeys> keysBefore,
            List<DocumentKeys> keysAfter,
            boolean owned) {
        if (owned && !collection.globalIndexes().isEmpty()) {
            changeEntries(
                    collection,
                    new GlobalIndexChanges.Image(before, keysBefore),
                    new GlobalIndexChanges.Image(after, keysAfter));
        }
        int at;
        if (previous.equals(id)) {
            at = putOver(collection, id, before, after, keysBefore, keysAfter, owned);
        } else {
            addsTo(collection);
            takeAway(collection, previous, before, keysBefore, owned);
            at = putNew(collection, id, after, keysAfter, owned);
            records++;
        }
        // Tools read the server's own documents from the log.
        if (versioned
                && !moved
                && previous.equals(id)
                && after.size() >= MIN_PATCHED_BYTES
                && !isMetadata(collection)
                && collection.capped().isEmpty()) {
            Change.PatchRecord.of(before, (Change.PutRecord) changes.get(at))
                    .ifPresent(patch -> patches.put(at, patch));
        }
        Optional<RawDocument> update =
                moved || replaces ? Optional.empty() : Optional.of(Difference.between(before, after, operators));
        row(
                collection,
                OplogRow.Kind.UPDATE,
                id,
                before,
                at,
                Optional.of(before),
                replaces ? Optional.of(Difference.REPLACEMENT) : update);
    }

    private int putOver(
            CollectionEntry collection,
            RecordId id,
            RawDocument before,
            RawDocument after,
            List<DocumentKeys> keysBefore,
            List<DocumentKeys> keysAfter,
            boolean owned) {
        addsTo(collection);
        int at = put(collection, id, after);
        records++;
        for (int i = 0; i < keysAfter.size(); i++) {
            Set<KeyString> old = keysBefore.get(i).keys();
            DocumentKeys now = keysAfter.get(i);
            if (old.size() == 1
                    && now.keys().size() == 1
                    && isSame(old.iterator().next(), now.keys().iterator().next())) {
                add(collection, now, List.of(), id);
                continue;
            }
            Map<KeyString, byte[]> oldTypes = new HashMap<>();
            Map<KeyString, byte[]> newTypes = new HashMap<>();
            now.keys().forEach(key -> newTypes.put(key, key.typeBits()));
            for (KeyString key : old) {
                oldTypes.put(key, key.typeBits());
                if (!Arrays.equals(newTypes.get(key), key.typeBits())) {
                    remove(now, key, id);
                }
            }
            // Equal keys may still differ in their type bits: those are written again.
            add(
                    collection,
                    now,
                    now.keys().stream()
                            .filter(key -> !Arrays.equals(oldTypes.get(key), key.typeBits()))
                            .toList(),
                    id);
        }
        count(collection, DocumentSum.of(after).minus(DocumentSum.of(before)), owned);
        return at;
    }

    public void delete(
            CollectionEntry collection, RecordId id, RawDocument document, List<DocumentKeys> keys, boolean owned) {
        if (owned && !collection.globalIndexes().isEmpty()) {
            changeEntries(collection, new GlobalIndexChanges.Image(document, keys), null);
        }
        disk.deleteDocument(isMetadata(collection));
        takeAway(collection, id, document, keys, owned);
        records++;
        row(collection, OplogRow.Kind.DELETE, id, document, -1, Optional.of(document), Optional.empty());
    }

    private void takeAway(
            CollectionEntry collection, RecordId id, RawDocument document, List<DocumentKeys> keys, boolean owned) {
        changes.add(new Change.DeleteRecord(collection.ident(), id));
        if (collection.hasLocators()) {
            changes.add(Change.DeleteEntry.locator(collection.ident(), id));
            bytes += id.toByteArray().length;
        }
        keys.forEach(each -> each.keys().forEach(key -> remove(each, key, id)));
        bytes += 24;
        count(collection, DocumentSum.of(document).negated(), owned);
    }

    /** Adds the entries of a document to one index and changes nothing else: an index build. */
    public void index(CollectionEntry collection, RecordId id, DocumentKeys keys) {
        addsTo(collection);
        add(collection, keys, keys.keys(), id);
    }

    public void catalog(CatalogChange change) {
        if (change instanceof CatalogChange.Create(var entry) && !isMetadata(entry)) {
            addsTo(entry);
        }
        changes.add(new Change.OfCatalog(change));
        bytes += 512;
    }

    /** A row for something that is no document. */
    public void command(Namespace namespace, Optional<UUID> collection, BsonDocument command) {
        effects.add(Effect.ofCommand(namespace, command));
        row(new OplogRow.Header(
                OplogRow.Kind.COMMAND,
                namespace,
                collection,
                Optional.empty(),
                Optional.empty(),
                statement,
                Optional.empty(),
                moved,
                false,
                Optional.of(RawDocument.of(command)),
                wallMillis));
    }

    /** A row that says nothing but its time. */
    void noop(Namespace namespace, BsonDocument message) {
        noop(namespace, Optional.empty(), message);
    }

    /** Adds a no-op entry, which migrations of the given collection read. */
    public void noop(Namespace namespace, Optional<UUID> collection, BsonDocument message) {
        row(new OplogRow.Header(
                OplogRow.Kind.NOOP,
                namespace,
                collection,
                Optional.empty(),
                Optional.empty(),
                statement,
                Optional.empty(),
                moved,
                false,
                Optional.of(RawDocument.of(message)),
                wallMillis));
    }

    /** Counts documents over that change hands: no document changes. */
    void disown(CollectionEntry collection, DocumentSum documents) {
        add(new Change.Count(collection.ident(), DocumentSum.NONE, documents));
    }

    /**
     * Forgets rows below a cluster time.
     *
     * @param entries the entries of {@code local.oplog.rs} that show those rows
     * @param size of the rows
     */
    public void truncateOplog(long time, long entries, long size) {
        changes.add(new Change.TruncateOplog(time));
        add(new Change.Count(Change.OPLOG, new DocumentSum(-entries, -size, 0), DocumentSum.NONE));
    }

    /** Makes this empty list a purge of orphans. */
    public void purge(Change.Purge purge) {
        Check.that(changes.isEmpty(), "a purge is the first change");
        changes.add(purge);
    }

    /** Adds a seal. It frees space, so it may use the disk reserve as a deletion does. */
    public void seal(CollectionEntry collection, Seal seal) {
        disk.deleteDocument(false);
        changes.add(new Change.SealRows(collection.ident(), seal));
        bytes += seal.bytes();
    }

    public void lease(Change.RedoLease lease) {
        changes.add(lease);
    }

    private void row(OplogRow.Header header) {
        needsOneEntry = true;
        markStep();
        changes.add(new Change.Row(header.toRaw(), -1, Optional.empty()));
        bytes += 256;
    }

    private void row(
            CollectionEntry collection,
            OplogRow.Kind kind,
            RecordId id,
            RawDocument keyFrom,
            int after,
            Optional<RawDocument> before,
            Optional<RawDocument> update) {
        markStep();
        Effect.ofWrite(collection.namespace(), keyFrom).ifPresent(effects::add);
        // Change streams skip a migration's writes, and a range deletion must not need disk space.
        boolean keeps = collection.preImages() || (collection.showsPreImages() && !moved);
        Optional<RawDocument> image = keeps ? before : Optional.empty();
        if (image.isPresent()) {
            disk.addPreImage();
        } else if (!moved && before.isPresent() && collection.isTimeSeries()) {
            // local.oplog.rs names the bucket of the previous version.
            image = Optional.of(new Buckets(collection).layout().identity(before.get()));
        }
        bytes += 128
                + image.map(RawDocument::size).orElse(0)
                + update.map(RawDocument::size).orElse(0);
        documentRows++;
        editsDocuments |= kind != OplogRow.Kind.INSERT;
        needsOneEntry |= isMetadata(collection)
                || (statement.isPresent() && statement.get().number() == OplogRow.Statement.OF_TRANSACTION);
        if (headers.isPresent()) {
            changes.add(new Change.DocumentRow(
                    headers.get().of(collection, kind, statement),
                    id,
                    statement.isPresent() ? statement.get().number() : 0,
                    documentKey(collection, keyFrom),
                    update,
                    after,
                    image));
            return;
        }
        OplogRow.Header header = new OplogRow.Header(
                kind,
                collection.namespace(),
                Optional.of(collection.uuid()),
                Optional.of(id),
                Optional.of(documentKey(collection, keyFrom)),
                statement,
                update,
                moved,
                collection.showsPreImages() && before.isPresent(),
                SharedHeaders.seriesOptions(collection),
                wallMillis);
        changes.add(new Change.Row(header.toRaw(), after, image));
    }

    /** Shard key fields and {@code _id}, as change streams show them. */
    private static RawDocument documentKey(CollectionEntry collection, RawDocument document) {
        RawBuilder key = new RawBuilder(64);
        Optional<Ownership> ownership = collection.ownership();
        if (ownership.isPresent()) {
            for (String field : ownership.get().key().fields()) {
                RawCursor value = field.equals("_id") ? null : at(document, field);
                if (value != null) {
                    key.value(field, value);
                }
            }
        }
        RawCursor id = document.find("_id");
        if (id != null) {
            key.element(id);
        }
        return key.build();
    }

    private static RawCursor at(RawDocument document, String path) {
        RawDocument in = document;
        while (true) {
            int dot = path.indexOf('.');
            RawCursor cursor = in.find(dot < 0 ? path : path.substring(0, dot));
            if (cursor == null || dot < 0) {
                return cursor;
            }
            if (!cursor.isDocument()) {
                return null;
            }
            in = cursor.document();
            path = path.substring(dot + 1);
        }
    }

    private int put(CollectionEntry collection, RecordId id, RawDocument document) {
        if (collection
                .ownership()
                .flatMap(owned -> owned.key().divergentIndexKey(document))
                .isPresent()) {
            onDivergentKey.accept(collection);
        }
        changes.add(new Change.PutRecord(collection.ident(), id, document));
        bytes += document.size() + 16;
        return changes.size() - 1;
    }

    private static boolean isSame(KeyString one, KeyString other) {
        return one.equals(other) && Arrays.equals(one.typeBits(), other.typeBits());
    }

    private void add(CollectionEntry collection, DocumentKeys keys, Collection<KeyString> fresh, RecordId id) {
        for (KeyString key : keys.index().isImplicit() ? List.<KeyString>of() : fresh) {
            changes.add(new Change.PutEntry(
                    keys.index().ident(), key, id, versioned && keys.index().isReady()));
            bytes += key.bytes().length + 16L + id.toByteArray().length;
        }
        if ((keys.multikey() & ~keys.index().multikey()) != 0) {
            CatalogChange.AddMultikey mark = new CatalogChange.AddMultikey(
                    collection.ident(),
                    keys.index().ident(),
                    versioned
                            ? Multikey.tracked(
                                    keys.index().definition(), keys.index().multikey(), keys.multikey())
                            : keys.multikey());
            if (multikeys.add(mark)) {
                catalog(mark);
            }
        }
    }

    private void remove(DocumentKeys keys, KeyString key, RecordId id) {
        if (keys.index().isImplicit()) {
            return;
        }
        changes.add(new Change.DeleteEntry(
                keys.index().ident(), key, id, versioned && keys.index().isReady()));
        bytes += key.bytes().length + 16L + id.toByteArray().length;
    }

    private void count(CollectionEntry collection, DocumentSum documents, boolean owned) {
        add(new Change.Count(collection.ident(), documents, owned ? DocumentSum.NONE : documents));
    }

    private void add(Change.Count count) {
        counts.merge(count.collection(), count, Change.Count::plus);
    }

    /** All Changes, the counters last. */
    public List<Change> build() {
        List<Change> all = new ArrayList<>(changes);
        counts.values().stream().filter(count -> !count.isZero()).forEach(all::add);
        return all;
    }

    /** Returns {@link #build} with patches in place of the documents that have one. */
    public List<Change> logged() {
        List<Change> all = build();
        patches.forEach(all::set);
        return all;
    }

    /** Encodes the changes so far, so that a writer can do it while its previous proposal commits. */
    public void encodeAhead() {
        if (draft.isPresent()) {
            draft.get().add(changes.subList(drafted, changes.size()));
        } else {
            draft = Optional.of(new ProposalCodec.Draft(changes));
        }
        drafted = changes.size();
    }

    /**
     * Sizes the buffer for repeated calls of {@link #encodeAhead}. A large proposal is encoded fastest document by
     * document, while its changes are in the processor's cache.
     */
    public void expect(int encodedBytes) {
        Check.that(draft.isEmpty(), "the size is given before anything is encoded");
        draft = Optional.of(new ProposalCodec.Draft(encodedBytes));
    }

    /** Returns the encoded proposal. */
    public byte[] encode(long reading) {
        List<Change> all = logged();
        // The entries of a table get their documents when read, and together those could have any size by then.
        boolean separate = hasTable || (editsDocuments && !moved);
        if (versioned && documentRows > 1 && separate && !needsOneEntry && !ofTransaction) {
            all.add(new Change.SeparateEntries(documentRows));
        }
        Optional<ProposalCodec.Draft> begun = draft;
        draft = Optional.empty();
        byte[] encoded = begun.map(each -> each.finish(reading, all.subList(drafted, all.size())))
                .orElseGet(() -> ProposalCodec.encode(new Proposal(reading, all)));
        if (!ofTransaction && encoded.length > WriteLimits.WRITE_BYTES) {
            throw ErrorCode.BSON_OBJECT_TOO_LARGE.because(
                    "The write needs %d bytes in the replication log, but the limit is %d. Write fewer or smaller documents at once.",
                    encoded.length, WriteLimits.WRITE_BYTES);
        }
        return encoded;
    }
}
