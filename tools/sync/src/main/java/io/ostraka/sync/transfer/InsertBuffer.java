package io.ostraka.sync.transfer;

import static io.ostraka.sync.client.Bsons.documents;
import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.MongoNamespace;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.client.DocumentId;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Failures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.bson.BsonBinaryReader;
import org.bson.BsonBinaryWriter;
import org.bson.BsonDocument;
import org.bson.RawBsonDocument;
import org.bson.io.BasicOutputBuffer;
import org.jspecify.annotations.NullMarked;

/** Inserts documents in batches, byte for byte. Not thread-safe. */
@NullMarked
final class InsertBuffer {
    private static final int MAX_BYTES = 2 << 20;
    private static final int MAX_DOCUMENTS = 10_000;

    /** Receives the size of each batch, and the reason for each document that the target rejected. */
    interface Listener {
        void written(int bytes, Map<DocumentId, String> rejected);
    }

    private final Endpoint target;
    private final Definition collection;
    private final Runnable guard;
    private final Listener listener;
    private final List<RawBsonDocument> batch = new ArrayList<>();
    private int bytes;

    InsertBuffer(Endpoint target, Definition collection, Runnable guard, Listener listener) {
        this.target = target;
        this.collection = collection;
        this.guard = guard;
        this.listener = listener;
    }

    void add(RawBsonDocument document) {
        int size = document.getByteBuffer().remaining();
        if (bytes + size > MAX_BYTES || batch.size() == MAX_DOCUMENTS) {
            flush();
        }
        batch.add(document);
        bytes += size;
    }

    void flush() {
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
        BasicOutputBuffer buffer = new BasicOutputBuffer(bytes + 8 * batch.size() + 1_024);
        try (BsonBinaryWriter writer = new BsonBinaryWriter(buffer)) {
            writer.writeStartDocument();
            writer.writeString("insert", name.getCollectionName());
            writer.writeBoolean("ordered", collection.isCapped());
            writer.writeBoolean("bypassDocumentValidation", true);
            writer.writeBoolean("bypassEmptyTsReplacement", true);
            writer.writeStartDocument("writeConcern");
            writer.writeString("w", "majority");
            writer.writeEndDocument();
            writer.writeStartArray("documents");
            for (RawBsonDocument document : batch) {
                try (BsonBinaryReader reader =
                        new BsonBinaryReader(document.getByteBuffer().asNIO())) {
                    writer.pipe(reader);
                }
            }
            writer.writeEndArray();
            writer.writeEndDocument();
        }
        return new RawBsonDocument(buffer.getInternalBuffer(), 0, buffer.getPosition());
    }
}
