package io.ostraka.acceptance.faults;

import static io.ostraka.acceptance.faults.InspectedDeployment.code;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.core.error.ErrorCode;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Steps a shard's primary down after it has applied part of a write that is not retryable. */
@Tag("long")
class InterruptedWriteTest {
    private static final int DOCUMENTS = 3_000;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{update: 'c', updates: [{q: SLOW, u: {$inc: {v: 1}}, multi: true}]}",
                "{aggregate: 'c', cursor: {}, pipeline: [{$match: SLOW}, {$merge: {into: 'c', whenMatched: [{$set: {v: {$add: ['$v', 1]}}}]}}]}"
            })
    void theRouterDoesNotResendIt(String command, @TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 2);
            try (MongoClient client = cluster.client();
                    MongoClient shard = MongoClients.create("mongodb://" + String.join(",", cluster.members("a")))) {
                MongoCollection<Document> collection = client.getDatabase("d").getCollection("c");
                collection.insertMany(IntStream.range(0, DOCUMENTS)
                        .mapToObj(_ -> new Document("v", 0))
                        .toList());
                CompletableFuture<Integer> result = CompletableFuture.supplyAsync(
                        () -> code(client, "d", command.replace("SLOW", "{$expr: {$sum: {$range: ['$v', 20000]}}}")),
                        Thread::startVirtualThread);
                Awaiting.await(() -> collection.countDocuments(Filters.eq("v", 1)) > 0);
                new Admin(shard).run("{replSetStepDown: 60, secondaryCatchUpPeriodSecs: 50}");

                assertThat(result.join()).isIn(0, ErrorCode.HOST_UNREACHABLE.number());
                assertThat(collection.countDocuments(Filters.gt("v", 1)))
                        .as("updated twice")
                        .isZero();
            }
        }
    }
}
