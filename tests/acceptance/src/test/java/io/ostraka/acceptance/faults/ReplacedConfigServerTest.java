package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import java.nio.file.Path;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A config server that was replaced as primary and does not know it yet says nothing about placement to those who know more. It is
 * made by telling a primary that the cluster has seen later data than it has.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ReplacedConfigServerTest {
    /** Later than anything this cluster will decide. */
    private static final int LATER_SECONDS = 3_600;

    private static BsonDocument ask(ClusterByHand cluster, BsonDocument question) {
        Operation operation = Operation.ofProcess("test", "admin", Deadline.in(Clock.SYSTEM, 30_000));
        return cluster.internal()
                .run(cluster.configServer(), "admin", RawDocument.of(question), operation)
                .toBson();
    }

    @Test
    void saysNothingThatIsOlderThanWhatTheAskerKnows(@TempDir Path folder) {
        BsonDocument question = new BsonDocument("_configsvrGetRouting", new BsonString("db.things"));
        try (ClusterByHand cluster = new ClusterByHand(folder, 1);
                MongoClient client = cluster.client()) {
            cluster.shard("a", 1);
            Admin admin = new Admin(client);
            admin.run("{shardCollection: 'db.things', key: {k: 1}}");
            BsonDocument answer = ask(cluster, question);
            assertThat(answer.getBoolean("tracked").getValue()).isTrue();
            int now = answer.getTimestamp("operationTime").getTime();
            BsonDocument knowing = question.clone().append("$configTime", new BsonTimestamp(now + LATER_SECONDS, 1));
            // What one has told it holds for all who ask after him.
            for (BsonDocument refused : new BsonDocument[] {knowing, question}) {
                assertThatThrownBy(() -> ask(cluster, refused))
                        .isInstanceOfSatisfying(
                                CommandException.class,
                                e -> assertThat(e.code()).isEqualTo(ErrorCode.NOT_WRITABLE_PRIMARY));
            }
        }
    }
}
