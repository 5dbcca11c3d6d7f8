package io.ostraka.sync.transfer;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.documents;
import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.MongoNamespace;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.DocumentId;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Failures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.bson.BsonBinaryWriter;
import org.bson.BsonDocument;
import org.bson.RawBsonDocument;
import org.bson.codecs.BsonDocumentCodec;
import org.bson.codecs.EncoderContext;
import org.bson.io.BasicOutputBuffer;
import org.jspecify.annotations.NullMarked;

/** Inserts documents in batches, byte for byte. Not thread-safe. */
@NullMarked
public final class InsertBuffer {
    private static final int MAX_BYTES = 2 << 20;
    private static final int MAX_DOCUMENTS = 10_000;

    /** Receives the size of each batch, and the reason for each document that the target rejected. */
    public interface Listener {
        void written(int bytes, Map<DocumentId, String> rejected);
    }

    private final Endpoint target;
    private final Definition collection;
    private final Runnable guard;
    private final Listener listener;
    private final List<RawBsonDocument> batch = new ArrayList<>();
    private int bytes;

    public InsertBuffer(Endpoint target, Definition collection, Runnable guard, Listener listener) {
        this.target = target;
        this.collection = collection;
        this.guard = guard;
        this.listener = listener;
    }

    /** Names one of the rejected documents. */
    public static String describe(Definition collection, Map<DocumentId, String> rejected) {
        Map.Entry<DocumentId, String> first = rejected.entrySet().iterator().next();
        return "The target rejected " + collection.namespace() + " " + first.getKey() + ": " + first.getValue();
    }

    public void add(RawBsonDocument document) {
        int size = document.getByteBuffer().remaining();
        if (bytes + size > MAX_BYTES || batch.size() == MAX_DOCUMENTS) {
            flush();
        }
        batch.add(document);
        bytes += size;
    }

    public void flush() {
        if (batch.isEmpty()) {
            return;
        }
        guard.run();
        MongoNamespace name = new MongoNamespace(collection.namespace());
        Map<DocumentId, String> rejected = new HashMap<>();
        for (BsonDocument error : documents(target.run(name.getDatabaseName(), command(name)), "writeErrors")) {
            if (!Failures.concernsDocument(error.getNumber("code").intValue())) {
                throw Failures.of(error);
            }
            rejected.put(DocumentId.of(batch.get(error.getNumber("index").intValue())), text(error, "errmsg"));
        }
        batch.clear();
        listener.written(bytes, rejected);
        bytes = 0;
    }

    /** The driver's insertMany cannot keep empty timestamps. */
    private RawBsonDocument command(MongoNamespace name) {
        BsonDocument command = Bsons.merge(
                doc(
                        "insert", name.getCollectionName(),
                        "ordered", collection.isCapped(),
                        "writeConcern", doc("w", "majority"),
                        "documents", batch),
                target.verbatimOptions());
        BasicOutputBuffer buffer = new BasicOutputBuffer(bytes + 8 * batch.size() + 1_024);
        try (BsonBinaryWriter writer = new BsonBinaryWriter(buffer)) {
            new BsonDocumentCodec()
                    .encode(writer, command, EncoderContext.builder().build());
        }
        return new RawBsonDocument(buffer.getInternalBuffer(), 0, buffer.getPosition());
    }
}
