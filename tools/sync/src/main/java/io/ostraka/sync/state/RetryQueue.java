package io.ostraka.sync.state;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.client.model.ReplaceOneModel;
import com.mongodb.client.model.ReplaceOptions;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Digest;
import io.ostraka.sync.client.DocumentId;
import io.ostraka.sync.client.Endpoint;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Stores the documents that must be copied again, usually because a stale document still holds their unique key. */
@NullMarked
public record RetryQueue(Endpoint source, Endpoint target) {
    static final String COLLECTION = StateStore.PREFIX + "_retries";
    private static final int PAGE_SIZE = 1_000;
    private static final int MAX_REASON_LENGTH = 300;

    /** A queued document. */
    public record Entry(String key, String namespace, DocumentId id, String reason) {
        @Override
        public String toString() {
            return namespace + " " + id + ": " + reason;
        }
    }

    public void add(String namespace, Map<DocumentId, String> reasons) {
        if (reasons.isEmpty()) {
            return;
        }
        IdCipher cipher = new IdCipher(source);
        boolean encrypts = IdCipher.isNeeded(target, namespace);
        List<ReplaceOneModel<BsonDocument>> writes = new ArrayList<>();
        reasons.forEach((id, reason) -> {
            BsonDocument entry = doc(
                    "namespace",
                    namespace,
                    "id",
                    encrypts ? cipher.encrypt(id.encoded().getData()) : id.encoded());
            Digest digest = Digest.of(Bsons.encode(entry));
            writes.add(new ReplaceOneModel<>(
                    doc(
                            "_id",
                            HexFormat.of().toHexDigits(digest.high())
                                    + HexFormat.of().toHexDigits(digest.low())),
                    Bsons.merge(entry, doc("reason", withoutValues(reason))),
                    new ReplaceOptions().upsert(true)));
        });
        target.collection(COLLECTION).bulkWrite(writes);
    }

    /** The queue is on the config servers, which must not get the documents and keys that an error quotes. */
    private static String withoutValues(String reason) {
        String text = reason.replaceFirst("(?s)\\{.*", "{...}");
        return text.substring(0, Math.min(text.length(), MAX_REASON_LENGTH));
    }

    /** Returns the next entries in a fixed order. */
    public List<Entry> page(Optional<Entry> after) {
        IdCipher cipher = new IdCipher(source);
        return target.collection(COLLECTION)
                .find(doc("_id", doc("$gt", after.map(Entry::key).orElse(""))))
                .sort(doc("_id", 1))
                .limit(PAGE_SIZE)
                .map(stored -> new Entry(
                        text(stored, "_id"),
                        text(stored, "namespace"),
                        new DocumentId(new BsonBinary(cipher.decrypt(stored.getBinary("id")))),
                        text(stored, "reason")))
                .into(new ArrayList<>());
    }

    public void remove(List<Entry> entries) {
        target.collection(COLLECTION)
                .deleteMany(
                        doc("_id", doc("$in", entries.stream().map(Entry::key).toList())));
    }
}
