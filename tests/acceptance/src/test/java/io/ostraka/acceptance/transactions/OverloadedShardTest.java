package io.ostraka.acceptance.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.core.error.ErrorCode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A long operation outlasts a brief overload of a shard. */
@Timeout(120)
class OverloadedShardTest {
    @Test
    void reshardingRetriesRejectedRequests(@TempDir Path directory) {
        try (SkewedCluster cluster = new SkewedCluster(directory)) {
            ThreeShards data = ThreeShards.create(cluster.client("router0"));
            List<Document> expected = data.things().find().into(new ArrayList<>());
            rejectTwice(cluster.client("shard0"), "_shardsvrReshardPage", ErrorCode.EXCEEDED_MEMORY_LIMIT);
            rejectTwice(cluster.client("shard1"), "_shardsvrReshardRows", ErrorCode.TEMPORARILY_UNAVAILABLE);
            rejectTwice(cluster.client("shard2"), "_shardsvrReshardDonate", ErrorCode.TEMPORARILY_UNAVAILABLE);
            data.admin("{reshardCollection: '@db.things', key: {_id: 'hashed'}}");
            assertThat(data.things().find().into(new ArrayList<>())).containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    private static void rejectTwice(MongoClient shard, String command, ErrorCode code) {
        new Admin(shard)
                .run("{configureFailPoint: 'failCommand', mode: {times: 2}, data: {failCommands: ['" + command
                        + "'], failInternalCommands: true, errorCode: " + code.number() + "}}");
    }
}
