package io.ostraka.acceptance.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoChangeStreamCursor;
import com.mongodb.client.MongoClient;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.acceptance.security.TicketWriter.Change;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** A consumer of the tickets' change stream. It must receive the changes of a {@link TicketWriter} once and in order. */
@NullMarked
final class TicketWatcher {
    private MongoChangeStreamCursor<ChangeStreamDocument<Document>> cursor;
    private int received;

    TicketWatcher(MongoClient client, BsonTimestamp start) {
        cursor =
                TicketWriter.tickets(client).watch().startAtOperationTime(start).cursor();
    }

    /** Reads the events of those changes that it has not received yet. */
    void readThrough(List<Change> changes) {
        for (; received < changes.size(); received++) {
            assertThat(changeOf(cursor.next())).as("event %d", received).isEqualTo(changes.get(received));
        }
    }

    private static Change changeOf(ChangeStreamDocument<Document> event) {
        int version = switch (event.getOperationType()) {
            case INSERT -> event.getFullDocument().getInteger("version");
            case UPDATE ->
                event.getUpdateDescription()
                        .getUpdatedFields()
                        .getInt32("version")
                        .getValue();
            default -> -1;
        };
        return new Change(
                event.getOperationTypeString(),
                event.getDocumentKey().getInt32("_id").getValue(),
                version);
    }

    /** Resumes after the last token at another address. */
    void switchTo(MongoClient client) {
        BsonDocument token = cursor.getResumeToken();
        disconnect();
        cursor = TicketWriter.tickets(client).watch().resumeAfter(token).cursor();
    }

    void disconnect() {
        cursor.close();
    }
}
