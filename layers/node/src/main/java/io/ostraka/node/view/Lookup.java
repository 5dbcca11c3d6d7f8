package io.ostraka.node.view;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.heat.KeySampler;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.storage.KeyLookup;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonType;
import org.bson.BsonValue;

/** Documents by a key that names one. */
public final class Lookup {
    private Lookup() {}

    /** Whether values of a type equal values of their own kind only: no pattern, no null, no array, no document. */
    public static boolean isOneValue(BsonType type) {
        return switch (type) {
            case OBJECT_ID, INT32, INT64, STRING, BINARY, DATE_TIME -> true;
            default -> false;
        };
    }

    /** The same as {@link #byId} where it is a query's plan: it counts as a use of the index. */
    static Optional<StoredRecord> planned(Snapshot snapshot, ReadableCollection collection, KeyString id) {
        snapshot.used(collection.idIndex());
        Optional<StoredRecord> found = byId(snapshot, collection, id);
        found.ifPresent(one -> snapshot.sampler(collection).found(one.document()));
        return found;
    }

    /** The same as {@link #all} where it is a query's plan. */
    public static List<StoredRecord> allPlanned(Snapshot snapshot, ReadableCollection collection, KeyString id) {
        snapshot.used(collection.idIndex());
        List<StoredRecord> all = all(snapshot, collection, id);
        for (StoredRecord found : all) {
            KeySampler.Reader sampler = snapshot.sampler(collection);
            sampler.found(sampler.examined(found.document()));
        }
        return all;
    }

    /**
     * Whether no two documents on this shard have equal {@code _id}s. A migration can bring two together if their shard keys differ.
     * That includes a hashed {@code _id} under a collation, which makes strings with different hashes equal.
     */
    public static boolean isUnique(ReadableCollection collection) {
        return collection
                .ownership()
                .map(ownership ->
                        ownership.key().isOfId() && collection.collation().isSimple())
                .orElse(true);
    }

    /** All owned documents of an {@code _id}. */
    public static List<StoredRecord> all(Snapshot snapshot, ReadableCollection collection, KeyString id) {
        if (isUnique(collection)) {
            return byId(snapshot, collection, id).stream().toList();
        }
        List<StoredRecord> all = new ArrayList<>(1);
        try (KeyLookup equal = snapshot.lookup(collection.idIndex())) {
            for (boolean on = equal.first(id.bytes()); on; on = equal.next()) {
                RecordId record = equal.record();
                snapshot.document(collection, record)
                        .filter(found -> Snapshot.owns(collection, found))
                        .ifPresent(found -> all.add(new StoredRecord(record, found)));
            }
        }
        return Collections.unmodifiableList(all);
    }

    /** The owned document of an {@code _id}; any of them where it is not {@linkplain #isUnique unique}. */
    public static Optional<StoredRecord> byId(Snapshot snapshot, ReadableCollection collection, KeyString id) {
        Optional<StoredRecord> guessed = guessed(snapshot, collection, id);
        if (guessed.isPresent()) {
            return guessed;
        }
        IndexEntry index = collection.idIndex();
        try (KeyLookup equal = snapshot.lookup(index)) {
            for (boolean on = equal.first(id.bytes()); on; on = equal.next()) {
                RecordId record = equal.record();
                Optional<RawDocument> document =
                        snapshot.document(collection, record).filter(found -> Snapshot.owns(collection, found));
                if (document.isPresent()) {
                    snapshot.found().found(collection.ident(), id, record);
                    return Optional.of(new StoredRecord(record, document.get()));
                }
            }
            return Optional.empty();
        }
    }

    /**
     * The document where this {@code _id} was found last, if it still is the one. Strings under a collation have keys that do not
     * come from the document alone, and are looked for in the index.
     */
    private static Optional<StoredRecord> guessed(Snapshot snapshot, ReadableCollection collection, KeyString id) {
        if (!collection.collation().isSimple()) {
            return Optional.empty();
        }
        return snapshot.found()
                .guess(collection.ident(), id)
                .flatMap(numbered -> snapshot.stored(collection).getIfCheap(numbered.number()))
                .filter(found -> isOf(found.document(), id) && Snapshot.owns(collection, found.document()));
    }

    private static boolean isOf(RawDocument document, KeyString id) {
        RawCursor field = document.cursor();
        while (field.next()) {
            if (field.nameEquals("_id")) {
                return Arrays.equals(
                        KeyString.builder().add(field, false).build().bytes(), id.bytes());
            }
        }
        return false;
    }

    /** Returns a document of {@code admin.system.replset}, in which a replica set keeps its own state. */
    public static Optional<BsonDocument> setDocument(Snapshots snapshots, BsonValue id) {
        return rawSetDocument(snapshots, id).map(RawDocument::toBson);
    }

    /** Returns a {@link #setDocument} without decoding it. */
    public static Optional<RawDocument> rawSetDocument(Snapshots snapshots, BsonValue id) {
        try (Snapshot snapshot = snapshots.open()) {
            return snapshot.find(Catalog.SET_CONFIG)
                    .flatMap(entry -> byId(snapshot, entry, KeyString.of(id)))
                    .map(found -> found.document().compact());
        }
    }
}
