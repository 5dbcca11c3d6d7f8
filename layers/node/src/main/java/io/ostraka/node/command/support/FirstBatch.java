package io.ostraka.node.command.support;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.request.read.FindRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.query.run.ChargedStream;
import java.util.List;
import java.util.OptionalInt;

/** Returns an in-memory list as a cursor. */
public final class FirstBatch {
    private FirstBatch() {}

    public static RawDocument of(
            List<RawDocument> documents,
            String namespace,
            OptionalInt batchSize,
            CursorRegistry cursors,
            Operation operation) {
        DocumentCursor cursor =
                new DocumentCursor(ChargedStream.ofListing(documents), () -> {}, new DocumentCursor.Puller(operation));
        BatchReply batch = BatchReply.first(namespace, batchSize.orElse(FindRequest.FIRST_BATCH));
        return cursors.open(cursor, namespace, batch, false, false, operation);
    }
}
