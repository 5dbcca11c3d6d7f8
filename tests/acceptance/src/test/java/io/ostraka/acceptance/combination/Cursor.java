package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** A server's cursor, and the documents that it has returned. */
final class Cursor {
    private final Cluster cluster;
    private final String address;
    private final List<BsonDocument> documents = new ArrayList<>();
    private BsonDocument state;

    Cursor(Cluster cluster, String address, BsonDocument firstReply) {
        this.cluster = cluster;
        this.address = address;
        state = firstReply.getDocument("cursor");
        state.getArray("firstBatch").forEach(document -> documents.add(document.asDocument()));
    }

    boolean isOpen() {
        return state.getNumber("id").longValue() != 0;
    }

    /** Sends one {@code getMore} with the given options. */
    void fetch(BsonDocument options) {
        BsonDocument command = json("{getMore: %s, collection: '%s'}", state.get("id"), namespace()[1]);
        command.putAll(options);
        state = cluster.send(address, namespace()[0], command).getDocument("cursor");
        state.getArray("nextBatch").forEach(document -> documents.add(document.asDocument()));
    }

    void kill() {
        cluster.query(
                address, namespace()[0], json("{killCursors: '%s', cursors: [%s]}", namespace()[1], state.get("id")));
    }

    private String[] namespace() {
        return state.getString("ns").getValue().split("\\.", 2);
    }

    /** Returns a field of the last reply's {@code cursor}. */
    Optional<BsonValue> field(String name) {
        return Optional.ofNullable(state.get(name));
    }

    /** Returns the documents so far. The caller may remove those that it has consumed. */
    List<BsonDocument> documents() {
        return documents;
    }
}
