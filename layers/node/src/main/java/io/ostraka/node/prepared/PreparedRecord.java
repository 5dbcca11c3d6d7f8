package io.ostraka.node.prepared;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.view.Snapshot;
import io.ostraka.storage.Family;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.StoredKey;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.bson.BsonBinary;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/**
 * A document of {@code config.preparedTransactions}. Its {@code locks} and {@code changes} are either binary or the
 * number of documents in {@code config.preparedParts} that hold them.
 *
 * <pre>{ _id: { lsid, txnNumber }, highestIdent, locks, changes, patchedBytes?, coordinator?, written: { ns: uuid }, prepareTime }</pre>
 */
@NullMarked
public record PreparedRecord(Snapshot snapshot, RawDocument document) {
    private static final int MAX_EXAMINED_BYTES = 1 << 20;

    public static PreparedRecord read(Snapshot snapshot, PreparedTransaction transaction) {
        return new PreparedRecord(
                snapshot,
                snapshot.document(snapshot.catalog().get(PreparedRows.PREPARED), transaction.record())
                        .orElseThrow());
    }

    /** The highest identifier of a collection or index that the transaction can have created. */
    int highestIdent() {
        return document.find("highestIdent").int32();
    }

    RawDocument locks() {
        return RawDocument.of(bytes(PreparedRows.LOCKS));
    }

    /** Whether the changes are too large to be examined by each operation on their collections. */
    boolean isLarge() {
        return document.find(PreparedRows.CHANGES).isNumber()
                || Math.max(document.size(), patchedBytes()) > MAX_EXAMINED_BYTES;
    }

    /** Returns the changes as the log carries them, with patches. */
    public List<Change> logged() {
        return ProposalCodec.decode(bytes(PreparedRows.CHANGES)).changes();
    }

    /** Returns the size of the changes with whole documents if they have patches, and otherwise 0. */
    public long patchedBytes() {
        return document.get(PreparedRows.PATCHED_BYTES) instanceof BsonInt64 size ? size.getValue() : 0;
    }

    /** Returns the changes with whole documents. The transaction's locks keep the stored ones as they were. */
    List<Change> changes() {
        List<Change> changes = new ArrayList<>(logged());
        Map<StoredKey, RawDocument> written = new HashMap<>();
        for (int at = 0; at < changes.size(); at++) {
            if (changes.get(at) instanceof Change.PatchRecord patch) {
                StoredKey key = key(patch.collection(), patch.id());
                RawDocument own = written.get(key);
                changes.set(
                        at,
                        patch.applyTo(
                                own != null
                                        ? own.toByteArray()
                                        : snapshot.store().stored(Family.RECORDS, key.bytes())));
            }
            if (changes.get(at) instanceof Change.PutRecord put) {
                written.put(key(put.collection(), put.id()), put.document());
            }
        }
        return changes;
    }

    private static StoredKey key(int collection, RecordId id) {
        return new StoredKey(new RecordStore(collection).key(id));
    }

    /** Returns the documents of {@code config.preparedParts} that hold a field. */
    public List<StoredRecord> parts(String field) {
        RawCursor count = document.find(field);
        return IntStream.range(0, count.isNumber() ? count.int32() : 0)
                .mapToObj(part -> PreparedRows.find(
                                snapshot,
                                PreparedRows.PARTS,
                                PreparedRows.partId(document.find("_id").document(), field, part))
                        .orElseThrow())
                .toList();
    }

    private byte[] bytes(String field) {
        if (document.get(field) instanceof BsonBinary inline) {
            return inline.getData();
        }
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        parts(field)
                .forEach(part -> all.writeBytes(
                        part.document().find("b").value().asBinary().getData()));
        return all.toByteArray();
    }
}
