package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Indexes;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.bson.types.MaxKey;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** DDL operations and migrations roll back if the config servers cannot store their state. */
@NullMarked
@ExtendWith(SharedCluster.class)
class OversizedDdlStateTest {
    private static final String SHARD = "{shardCollection: 'oversizedDdl.c', key: {k: 1}}";
    private static final String RESHARD = "{reshardCollection: 'oversizedDdl.c', key: {_id: 'hashed'}}";
    private static final int OVER_HALF_A_DOCUMENT = 8 << 20;

    private final Admin admin;
    private final MongoDatabase database;
    private final MongoCollection<Document> collection;

    OversizedDdlStateTest(SharedCluster shared) {
        admin = new Admin(shared.client());
        database = shared.client().getDatabase("oversizedDdl");
        collection = database.getCollection("c").withTimeout(60, TimeUnit.SECONDS);
        admin.run("{enableSharding: 'oversizedDdl', primaryShard: 'shard0'}");
    }

    @AfterEach
    void drop() {
        database.drop();
    }

    @Test
    void aDeepDuplicateKeyLeavesTheIndexOnNoShard() {
        admin.run(SHARD);
        admin.run(moveFrom(0, "shard1"));
        for (int i = 0; i < 2; i++) {
            collection.insertOne(new Document("k", 1).append("u", nested(179)));
        }
        assertThatThrownBy(() -> collection.createIndex(Indexes.ascending("k", "u"), new IndexOptions().unique(true)))
                .hasMessageContaining("E11000");
        assertThat(collection
                        .aggregate(List.of(Document.parse("{$indexStats: {}}")))
                        .map(index -> index.get("name")))
                .doesNotContain("k_1_u_1");
        assertFinished();
    }

    @Test
    void aDeepValidatorRollsBackCollModAndResharding() {
        admin.run(SHARD);
        forbid(nested(175));
        collection.dropIndex(collection.createIndex(Indexes.ascending("u")));
        assertThatThrownBy(() -> forbid(1)).hasMessageContaining("too deeply");
        assertThat(admin.refusal(RESHARD)).isEqualTo(15);
        assertFinished();
        admin.run(moveFrom(0, "shard1"));
    }

    @Test
    void aDeepValidatorCanBeRemoved() {
        assertValidatorCanBeRemoved(nested(175));
    }

    @Test
    @Tag("long")
    void aLargeValidatorCanBeRemoved() {
        assertValidatorCanBeRemoved("x".repeat(OVER_HALF_A_DOCUMENT));
    }

    private void assertValidatorCanBeRemoved(Object forbidden) {
        admin.run(SHARD);
        admin.run(moveFrom(0, "shard1"));
        forbid(forbidden);
        assertThatThrownBy(() ->
                        database.runCommand(Document.parse("{collMod: 'c', validator: {}, validationLevel: 'x'}")))
                .hasMessageContaining("BadValue");
        assertFinished();
        database.runCommand(Document.parse("{collMod: 'c', validator: {}}"));
        for (int key : List.of(-1, 1)) {
            collection.insertOne(new Document("k", key).append("q", forbidden));
        }
        assertFinished();
    }

    @Test
    @Tag("long")
    void largeIndexesRollBackShardCollection() {
        for (String field : List.of("a", "b")) {
            collection.createIndex(
                    Indexes.ascending(field),
                    new IndexOptions().partialFilterExpression(new Document("q", field.repeat(OVER_HALF_A_DOCUMENT))));
        }
        assertThat(admin.refusal(SHARD)).isEqualTo(10334);
        assertFinished();
    }

    @Test
    @Tag("long")
    void aReshardingIsFinalizedIfItsRevertIsTooLarge() {
        admin.run(SHARD);
        forbid("x".repeat(OVER_HALF_A_DOCUMENT));
        admin.run(Document.parse(RESHARD).append("reversible", true));
        Awaiting.await(() -> coordinators() == 0);
        assertThat(admin.row("oversizedDdl.c")).doesNotContainKey("reshardingFields");
    }

    @Test
    @Tag("long")
    void aRejectedMigrationCommitEndsTheCriticalSection() {
        admin.run(SHARD);
        admin.run(moveFrom("x".repeat(OVER_HALF_A_DOCUMENT), "shard1"));
        assertThat(admin.refusal(moveFrom("y".repeat(OVER_HALF_A_DOCUMENT), "shard0")))
                .isEqualTo(96);
        assertFinished();
    }

    @Test
    @Tag("long")
    void aLargeGlobalIndexCanBeBuiltAndDropped() {
        admin.run(SHARD);
        admin.run(moveFrom(0, "shard1"));
        Document index = Document.parse("{key: {u: 1}, name: 'u', global: true}")
                .append("partialFilterExpression", new Document("q", "x".repeat(OVER_HALF_A_DOCUMENT)));
        database.withTimeout(60, TimeUnit.SECONDS)
                .runCommand(new Document("createIndexes", "c").append("indexes", List.of(index)));
        collection.dropIndex("u");
        assertFinished();
    }

    @Test
    @Tag("long")
    void aStateOfTheLargestSizeHasRoomForItsError() {
        String message = failedResharding(OVER_HALF_A_DOCUMENT);
        int excess = Integer.parseInt(message.replaceAll(".*size in bytes: (\\d+).*", "$1")) - (16 << 20);
        collection.drop();
        assertThat(failedResharding(OVER_HALF_A_DOCUMENT - Math.ceilDiv(excess, 2)))
                .contains("array");
        assertFinished();
    }

    private String failedResharding(int validatorBytes) {
        admin.run(SHARD);
        admin.run(moveFrom(0, "shard1"));
        collection.insertOne(Document.parse("{k: 1, u: [1, 2]}"));
        forbid("x".repeat(validatorBytes));
        return catchThrowableOfType(
                        MongoCommandException.class,
                        () -> admin.run("{reshardCollection: 'oversizedDdl.c', key: {u: 'hashed'}}"))
                .getErrorMessage();
    }

    private void assertFinished() {
        assertThat(coordinators()).isZero();
        collection.insertOne(new Document("k", "z"));
    }

    private long coordinators() {
        return admin.config("coordinators").countDocuments(new Document("_id.ns", "oversizedDdl.c"));
    }

    private void forbid(Object value) {
        database.runCommand(
                new Document("collMod", "c").append("validator", new Document("q", new Document("$ne", value))));
    }

    private static Document moveFrom(Object min, String shard) {
        return new Document("moveRange", "oversizedDdl.c")
                .append("min", new Document("k", min))
                .append("max", new Document("k", new MaxKey()))
                .append("toShard", shard)
                .append("waitForDelete", true);
    }

    private static Document nested(int levels) {
        return Document.parse("{a: ".repeat(levels) + "1" + "}".repeat(levels));
    }
}
