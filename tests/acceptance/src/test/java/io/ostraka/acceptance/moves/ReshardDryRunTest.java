package io.ostraka.acceptance.moves;

import static io.ostraka.acceptance.support.Templates.format;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.IndexOptions;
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
        Document estimate = admin.run(format(reshard, "{bytesPerSecond: 1000}"));
        assertThat(admin.refusal(format(reshard, "{bytesPerSecond: 0}"))).isEqualTo(2);
        assertThat(admin.run(format(reshard, true)))
                .containsEntry("rateSource", "measured")
                .satisfies(reply -> assertThat(((Document) reply).getList("shards", Document.class))
                        .allMatch(shard -> shard.getLong("measuredBytesPerSecond") > 0));
        assertThat(estimate).containsEntry("rateSource", "given");
        Document slowScan = admin.run(format(reshard, "{bytesPerSecond: 1000, verifiedBytesPerSecond: 100}"));
        assertThat(slowScan.getLong("verificationSeconds")).isGreaterThan(1000);
        assertThat(slowScan.getLong("estimatedSeconds") - slowScan.getLong("verificationSeconds"))
                .isEqualTo(estimate.getLong("estimatedSeconds") - estimate.getLong("verificationSeconds"));
        assertThat(estimate.getList("warnings", String.class)).isEmpty();
        assertThat(admin.run("{reshardCollection: 'dry_run.c', key: {typo: 1}, dryRun: true}")
                        .getList("warnings", String.class))
                .hasSize(1);
        assertThat(admin.row("dry_run.c")).isEqualTo(before);
        String unique = database.getCollection("c")
                .createIndex(Document.parse("{_id: 1, text: 1}"), new IndexOptions().unique(true));
        assertThat(admin.refusal(format(reshard, true))).isEqualTo(72);
        database.getCollection("c").dropIndex(unique);
        admin.run(format(reshard, false));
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
