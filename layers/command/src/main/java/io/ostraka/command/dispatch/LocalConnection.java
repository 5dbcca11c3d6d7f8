package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Client;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.message.Message;
import java.util.List;
import java.util.function.Predicate;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;

/** Runs commands in this process, with the same authorization as a client's socket. */
@NullMarked
public record LocalConnection(Dispatcher dispatcher, Client client) {
    /** Returns the reply, or throws its error. */
    public BsonDocument run(String database, Bson command) {
        RawDocument body = new RawBuilder()
                .elements(RawDocument.of(command.toBsonDocument()))
                .put("$db", database)
                .build();
        return ClusterClient.checked(dispatcher.run(Message.of(0, body), client))
                .toBson();
    }

    /** Runs a command that returns a cursor, and reads it while the visitor returns true. */
    public void scan(String database, Bson command, Predicate<BsonDocument> visitor) {
        BsonDocument cursor = run(database, command).getDocument("cursor");
        String collection = cursor.getString("ns").getValue().substring(database.length() + 1);
        try {
            while (cursor.getArray(cursor.containsKey("firstBatch") ? "firstBatch" : "nextBatch").stream()
                            .map(BsonValue::asDocument)
                            .allMatch(visitor)
                    && cursor.getInt64("id").getValue() != 0) {
                cursor = run(
                                database,
                                new Document("getMore", cursor.get("id"))
                                        .append("collection", collection)
                                        .append("batchSize", 500))
                        .getDocument("cursor");
            }
        } finally {
            if (cursor.getInt64("id").getValue() != 0) {
                var _ = run(
                        database,
                        new Document("killCursors", collection).append("cursors", List.of(cursor.getInt64("id"))));
            }
        }
    }
}
