package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedCluster.class)
class ReshardDryRunTest {
    @Test
    void predictsEachShardsDataAndChangesNothing(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        MongoDatabase database = shared.client().getDatabase("dry_run");
        admin.run("{shardCollection: 'dry_run.c', key: {_id: 'hashed'}}");
        database.getCollection("c")
                .insertMany(IntStream.range(0, 600)
                        .mapToObj(
                                i -> new Document("_id", i).append("k", i % 20).append("text", "x".repeat(i)))
                        .toList());
        Document before = admin.row("dry_run.c");
        String reshard = "{reshardCollection: 'dry_run.c', key: {k: 'hashed'}, numInitialChunks: 3, dryRun: %s}";
        Document estimate = admin.run(reshard.formatted("{bytesPerSecond: 1000}"));
        assertThat(admin.refusal(reshard.formatted("{bytesPerSecond: 0}"))).isEqualTo(2);
        assertThat(admin.run(reshard.formatted(true))).containsEntry("estimatedSeconds", 1L);
        assertThat(admin.row("dry_run.c")).isEqualTo(before);
        admin.run(reshard.formatted(false));
        Document actual = database.runCommand(new Document("collStats", "c")).get("shards", Document.class);
        assertThat(estimate.getList("shards", Document.class)).hasSize(3).allSatisfy(shard -> {
            long size = actual.getEmbedded(List.of(shard.getString("shard"), "size"), Number.class)
                    .longValue();
            assertThat(shard).containsEntry("dataBytes", size).containsEntry("fits", true);
            assertThat(shard.getLong("requiredDiskBytes")).isGreaterThan(size);
            assertThat(shard.getLong("estimatedSeconds")).isGreaterThan(size / 1000);
        });
    }
}
