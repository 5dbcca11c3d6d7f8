package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the lab does not take the inserts of a restore for the application's. */
@Tag("long")
@Tag("cluster")
class RestoredCopyTest {
    private final SplittableRandom random = new SplittableRandom(1);

    private LabRun restoreAndRank(String field, IntFunction<Document> history) {
        List<Document> documents =
                new ArrayList<>(IntStream.range(0, 2_000).mapToObj(history).toList());
        Collections.shuffle(documents, random);
        return insertAndRank(field, documents);
    }

    private static LabRun insertAndRank(String field, List<Document> documents) {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            client.getDatabase("shop").getCollection("c").insertMany(documents);
            return LabRun.of(
                    "--uri",
                    cluster.connectionString(),
                    "--collection=shop.c",
                    "--key={" + field + ": 1}",
                    "--key={" + field + ": 'hashed'}",
                    "--json");
        }
    }

    private static Document withRandomId(int i) {
        return new Document(
                "_id",
                UUID.nameUUIDFromBytes(new byte[] {(byte) i, (byte) (i >> 8)}).toString());
    }

    private static Instant hour(int i) {
        return Instant.ofEpochSecond(1_700_000_000L + 3_600L * i);
    }

    @Test
    void aCounterWithoutAClockMayStillRise() {
        LabRun run = restoreAndRank(
                "number", i -> withRandomId(i).append("card", random.nextLong()).append("number", i));
        assertThat(run.problems("{number: 1}")).contains("hot shard");
    }

    @Test
    void aCreationDateOverridesNewObjectIds() {
        LabRun run = restoreAndRank("number", i -> new Document("number", i).append("createdAt", hour(i)));
        assertThat(run.problems("{number: 1}")).contains("hot shard");
    }

    @Test
    void newObjectIdsDoNotConfirmARangedCounter() {
        assertThat(restoreAndRank("number", i -> new Document("number", i)).out())
                .contains("hot shard if number rises");
    }

    @Test
    void aBackdatedFieldDoesNotHideANewTenant() {
        LabRun run = insertAndRank(
                "tenant",
                IntStream.range(0, 4_400)
                        .mapToObj(i -> withRandomId(i)
                                .append("date", hour(random.nextInt(5_000)))
                                .append("tenant", i >= 3_000 ? "new" : "t" + random.nextInt(100)))
                        .toList());
        assertThat(run.out()).contains("One value of tenant dominates the server's latest inserts, so");
    }

    @Test
    void newObjectIdsDoNotHideANewTenant() {
        LabRun run = restoreAndRank(
                "tenant",
                i -> new Document("date", hour(i)).append("tenant", i > 1_800 ? "new" : "t" + random.nextInt(100)));
        assertThat(run.out()).contains("100% of the latest inserts");
    }

    @Test
    void insertsSortedByAFieldCountAgainstItsRangedKey() {
        LabRun run = insertAndRank(
                "round",
                IntStream.range(0, 6_000)
                        .mapToObj(i -> withRandomId(i).append("round", i / 50))
                        .toList());
        assertThat(run.json().getList("candidates", Document.class).getFirst())
                .containsEntry("key", new Document("round", "hashed"));
    }

    @Test
    void aTenantThatBecomesBusyIsNotACounter() {
        LabRun run = insertAndRank(
                "tenant",
                IntStream.range(0, 2_000)
                        .mapToObj(i -> withRandomId(i)
                                .append("createdAt", hour(i))
                                .append("tenant", i >= 1_300 ? 5_000 : random.nextInt(3_000)))
                        .toList());
        assertThat(run.out()).contains("latest inserts").doesNotContain("if tenant rises");
    }

    @Test
    void aNewTenantStillDominatesTheLatestInserts() {
        LabRun run = restoreAndRank(
                "tenant",
                i -> withRandomId(i)
                        .append("createdAt", hour(i))
                        .append("tenant", i > 1_800 ? "new" : "t" + random.nextInt(100)));
        assertThat(run.out()).contains("100% of the latest inserts");
    }
}
