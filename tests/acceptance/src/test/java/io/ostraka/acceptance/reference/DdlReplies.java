package io.ostraka.acceptance.reference;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** Removes what depends on the deployment from the replies of DDL commands and listings. */
final class DdlReplies {
    private DdlReplies() {}

    static BsonDocument observe(Server server, BsonDocument command) {
        BsonDocument reply = server.drain(command);
        reply.keySet().removeAll(Set.of("raw", "commitQuorum", "msg"));
        for (BsonValue listed : reply.getArray("documents", new BsonArray())) {
            listed.asDocument().getDocument("info", new BsonDocument()).remove("uuid");
            sortFields(listed.asDocument());
            sortFields(listed.asDocument().getDocument("options", new BsonDocument()));
            if (command.containsKey("listCollections")) {
                listed.asDocument().remove("name");
            }
        }
        return reply;
    }

    /** Sorts the top-level fields of a document whose field order has no meaning. */
    static void sortFields(BsonDocument document) {
        Map<String, BsonValue> sorted = new TreeMap<>(document);
        document.clear();
        document.putAll(sorted);
    }
}
