package io.ostraka.acceptance.replication;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Updates.inc;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.AsCluster;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.core.error.CommandException;
import java.nio.file.Path;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A leader is killed between the preparation of transactions and their decision; the next one knows of them. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PreparedAcrossFailoverTest {
    @TempDir
    Path folder;

    private static Document end(String command, ClientSession session) {
        return new Document(command, 1)
                .append("lsid", session.getServerSession().getIdentifier())
                .append("txnNumber", session.getServerSession().getTransactionNumber())
                .append("autocommit", false);
    }

    private static int primary(MemberProcesses members, int except) {
        int[] found = {-1};
        Awaiting.await(() -> {
            for (int i = 0; i < members.count(); i++) {
                if (i != except && isPrimary(members.direct(i))) {
                    found[0] = i;
                    return true;
                }
            }
            return false;
        });
        return found[0];
    }

    private static boolean isPrimary(String uri) {
        try (MongoClient client = MongoClients.create(uri)) {
            return client.getDatabase("admin")
                    .runCommand(new Document("hello", 1))
                    .getBoolean("isWritablePrimary");
        }
    }

    @Test
    void theNextLeaderKeepsWhatWasPrepared() {
        try (MemberProcesses members = new MemberProcesses(folder, 3);
                AsCluster coordinator = new AsCluster()) {
            members.initiate();
            try (MongoClient client = MongoClients.create(members.connectionString("&retryWrites=false"));
                    ClientSession kept = client.startSession();
                    ClientSession dropped = client.startSession();
                    ClientSession open = client.startSession()) {
                MongoCollection<Document> things = client.getDatabase("test").getCollection("things");
                for (int i = 0; i < 3; i++) {
                    things.insertOne(new Document("_id", i).append("n", 0));
                }
                int id = 0;
                for (ClientSession session : java.util.List.of(kept, dropped, open)) {
                    session.startTransaction();
                    things.updateOne(session, eq("_id", id), inc("n", 1));
                    things.insertOne(session, new Document("_id", 100 + id++).append("n", 1));
                }
                int first = primary(members, -1);
                BsonTimestamp time = coordinator
                        .run(members.host(first), end("prepareTransaction", kept))
                        .getTimestamp("prepareTimestamp");
                var unused = coordinator.run(members.host(first), end("prepareTransaction", dropped));

                members.kill(first);

                int next = primary(members, first);
                String host = members.host(next);
                assertThat(coordinator
                                .run(host, end("prepareTransaction", kept))
                                .getTimestamp("prepareTimestamp"))
                        .isEqualTo(time);
                // Only what was prepared is still locked.
                things.updateOne(eq("_id", 2), inc("n", 10));
                for (int locked : new int[] {0, 1}) {
                    assertThatThrownBy(() -> client.getDatabase("test")
                                    .runCommand(new Document("findAndModify", "things")
                                            .append("query", new Document("_id", locked))
                                            .append("remove", true)
                                            .append("maxTimeMS", 200)))
                            .isInstanceOfSatisfying(
                                    MongoException.class,
                                    e -> assertThat(e.getCode()).isEqualTo(50));
                }
                BsonTimestamp decided = new BsonTimestamp(time.getValue() + 1);
                coordinator.run(host, end("commitTransaction", kept).append("commitTimestamp", decided));
                coordinator.run(host, end("abortTransaction", dropped).append("prepared", true));
                assertThatThrownBy(() -> coordinator.run(host, end("prepareTransaction", open)))
                        .isInstanceOfSatisfying(
                                CommandException.class,
                                e -> assertThat(e.code().number()).isEqualTo(251));

                members.restart(first);
                assertThat(things.find().sort(eq("_id", 1)))
                        .containsExactly(
                                new Document("_id", 0).append("n", 1),
                                new Document("_id", 1).append("n", 0),
                                new Document("_id", 2).append("n", 10),
                                new Document("_id", 100).append("n", 1));
            }
        }
    }
}
