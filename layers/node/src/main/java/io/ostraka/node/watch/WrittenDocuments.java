package io.ostraka.node.watch;

import io.ostraka.command.request.read.ListWritesRequest;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.change.OplogRow;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonBinary;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Lists each write to a collection with the document that it stored. Not thread-safe. */
@NullMarked
final class WrittenDocuments implements WritePage {
    private final ListWritesRequest request;
    private final List<RawDocument> writes = new ArrayList<>();
    private int bytes;

    WrittenDocuments(ListWritesRequest request) {
        this.request = request;
    }

    @Override
    public boolean add(EventLog.Entry entry) {
        OplogRow row = entry.row();
        OplogRow.Header header = row.header();
        if (header.documentKey().isEmpty() || !request.concerns(header.namespace())) {
            return true;
        }
        RawBuilder write = new RawBuilder()
                .put("op", ChangeEvents.typeOfWrite(header))
                .put("uuid", new BsonBinary(header.collection().orElseThrow()))
                .put("time", new BsonTimestamp(row.time()))
                .put("step", entry.step())
                .put("number", row.number())
                .put("documentKey", header.documentKey().get());
        header.writeId().ifPresent(id -> write.put("writeId", new BsonBinary(id.toBytes())));
        row.after().ifPresent(document -> write.put("document", document));
        if (!writes.isEmpty() && bytes + write.size() > MAX_BYTES) {
            return false;
        }
        bytes += write.size();
        writes.add(write.build());
        return true;
    }

    @Override
    public List<RawDocument> entries() {
        return writes;
    }
}
