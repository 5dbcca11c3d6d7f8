package io.ostraka.replicaset;

import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a restored shard or config server detached until it has confirmed that the rest of its cluster was restored too.
 *
 * @param time the cluster time to which it was restored
 * @param peers the address of the config server for a shard, and those of the shards for the config server
 * @param reused the peers that have an address of the original cluster, where an original shard could start later
 */
@NullMarked
public record PendingRestore(String shard, BsonTimestamp time, List<String> peers, List<String> reused) {
    /** The field in which a member's status reports {@link #time}. */
    public static final String STATUS_FIELD = "pendingRestore";

    static final BsonString ID = new BsonString("pendingRestore");
    static final BsonString TIME_ID = new BsonString("restoreTime");

    /** Returns the document with which a config server admits the shards of its restore, until an operator rejoins it. */
    public static BsonDocument timeDocument(BsonTimestamp time) {
        return new BsonDocument("_id", TIME_ID).append("time", time);
    }

    static PendingRestore of(BsonDocument stored) {
        return new PendingRestore(
                stored.getString("shard").getValue(),
                stored.getTimestamp("time"),
                hosts(stored, "peers"),
                hosts(stored, "reused"));
    }

    private static List<String> hosts(BsonDocument stored, String field) {
        return stored.getArray(field).stream()
                .map(host -> host.asString().getValue())
                .toList();
    }

    public BsonDocument toBson() {
        return new BsonDocument("_id", ID)
                .append("shard", new BsonString(shard))
                .append("time", time)
                .append(
                        "peers",
                        new BsonArray(peers.stream().map(BsonString::new).toList()))
                .append(
                        "reused",
                        new BsonArray(reused.stream().map(BsonString::new).toList()));
    }
}
