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
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Stores the documents that must be copied again, usually because a stale document still holds their unique key. */
@NullMarked
public record RetryQueue(Endpoint target) {
    private static final String COLLECTION = StateStore.PREFIX + "_retries";
    private static final int PAGE_SIZE = 1_000;
    private static final int MAX_REASON_LENGTH = 300;

    /** A queued document. */
    public record Entry(String namespace, DocumentId id, String reason) {
        private String key() {
            Digest digest = Digest.of(Bsons.encode(doc("namespace", namespace, "id", id.encoded())));
            return HexFormat.of().toHexDigits(digest.high()) + HexFormat.of().toHexDigits(digest.low());
        }

        @Override
        public String toString() {
            return namespace + " " + id + ": " + reason;
        }
    }

    public void add(String namespace, Map<DocumentId, String> reasons) {
        List<ReplaceOneModel<BsonDocument>> writes = new ArrayList<>();
        reasons.forEach((id, reason) -> writes.add(new ReplaceOneModel<>(
                doc("_id", new Entry(namespace, id, reason).key()),
                doc("namespace", namespace, "id", id.encoded(), "reason", withoutValues(reason)),
                new ReplaceOptions().upsert(true))));
        if (!writes.isEmpty()) {
            target.collection(COLLECTION).bulkWrite(writes);
        }
    }

    /** The queue is on the config servers, which must not get the documents and keys that an error quotes. */
    private static String withoutValues(String reason) {
        String text = reason.replaceFirst("(?s)\\{.*", "{...}");
        return text.substring(0, Math.min(text.length(), MAX_REASON_LENGTH));
    }

    /** Returns the next entries in a fixed order. */
    public List<Entry> page(Optional<Entry> after) {
        return target.collection(COLLECTION)
                .find(doc("_id", doc("$gt", after.map(Entry::key).orElse(""))))
                .sort(doc("_id", 1))
                .limit(PAGE_SIZE)
                .map(stored -> new Entry(
                        text(stored, "namespace"), new DocumentId(stored.getBinary("id")), text(stored, "reason")))
                .into(new ArrayList<>());
    }

    public void remove(List<Entry> entries) {
        forget(doc("_id", doc("$in", entries.stream().map(Entry::key).toList())));
    }

    void forget(BsonDocument filter) {
        target.collection(COLLECTION).deleteMany(filter);
    }
}
