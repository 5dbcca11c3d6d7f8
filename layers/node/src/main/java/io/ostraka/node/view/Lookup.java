package io.ostraka.node.view;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.Ownership;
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

    /** Counts a lookup by {@code _id} that took the place of a query's plan, as that plan would have. */
    public static void count(Snapshot snapshot, ReadableCollection collection, Optional<StoredRecord> found) {
        snapshot.used(collection.idIndex());
        if (found.isPresent()) {
            KeySampler.Reader sampler = snapshot.sampler(collection);
            sampler.found(sampler.examined(found.get().document()));
        }
    }

    /**
     * Whether no two documents on this shard have equal {@code _id}s. A migration can bring two together if their shard keys differ.
     * That includes a hashed {@code _id} under a collation, which makes strings with different hashes equal.
     */
    public static boolean isUnique(ReadableCollection collection) {
        Ownership ownership = collection.ownership().orElse(null);
        return ownership == null
                || (ownership.key().isOfId() && collection.collation().isSimple());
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
                Optional<RawDocument> document = snapshot.document(collection, record);
                if (document.isPresent() && Snapshot.owns(collection, document.get())) {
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
        RecordId guess = snapshot.found().guess(collection.ident(), id).orElse(null);
        StoredRecord found = guess == null
                ? null
                : snapshot.stored(collection).getIfCheap(guess.number()).orElse(null);
        return found != null && isOf(found.document(), id) && Snapshot.owns(collection, found.document())
                ? Optional.of(found)
                : Optional.empty();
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
        try (Snapshot snapshot = snapshots.open()) {
            return snapshot.find(Catalog.SET_CONFIG)
                    .flatMap(entry -> byId(snapshot, entry, KeyString.of(id)))
                    .map(found -> found.document().toBson());
        }
    }
}
