package io.ostraka.acceptance.undo;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Awaiting;
import org.bson.BsonTimestamp;

/** Ends a deployment's snapshot history early. */
public final class History {
    private History() {}

    /** Waits until a shard or replica set can no longer read a time. */
    public static void expire(String memberUri, BsonTimestamp time) {
        try (MongoClient member = MongoClients.create(memberUri)) {
            Database admin = new Database(member, "admin");
            admin.run("{setParameter: 1, minSnapshotHistoryWindowInSeconds: 0}");
            Awaiting.await(() -> {
                admin.run("{appendOplogNote: 1, data: {}}");
                return admin.run("{serverStatus: 1}")
                                        .getDocument("snapshotHistory")
                                        .getDateTime("readableFrom")
                                        .getValue()
                                / 1_000
                        > time.getTime();
            });
        }
    }
}
