package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.IndexOptions;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.testing.Seeds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.bson.Document;
import org.bson.types.Binary;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Buffer and batch limits are powers of two or ten. These tests use sizes on both sides of each, through a router. */
@ExtendWith(SharedCluster.class)
class SizeBoundariesTest {
    private final Random random = new Random(Seeds.fixed(17));

    /** Headers and key prefixes shift a limit by up to about a hundred bytes. */
    private int[] aroundPowersOfTwo(int from, int to) {
        return IntStream.rangeClosed(from, to)
                .map(bits -> 1 << bits)
                .flatMap(limit ->
                        IntStream.of(limit - 120, limit - random.nextInt(120), limit - random.nextInt(12), limit + 1))
                .distinct()
                .toArray();
    }

    @Test
    void keysOfAnyLengthAreFoundUniqueAndMigrated(SharedCluster cluster) {
        MongoCollection<Document> keys =
                cluster.client().getDatabase("keySizes").getCollection("c");
        MongoCollection<Document> unique =
                cluster.client().getDatabase("keySizes").getCollection("unique");
        unique.createIndex(new Document("k", -1), new IndexOptions().unique(true));
        List<String> values = IntStream.concat(IntStream.range(495, 520), IntStream.of(aroundPowersOfTwo(7, 17)))
                .distinct()
                .mapToObj("x"::repeat)
                .toList();
        for (String value : values) {
            keys.insertOne(new Document("_id", value));
            unique.insertOne(new Document("k", value));
            assertThatThrownBy(() -> keys.insertOne(new Document("_id", value))).hasMessageContaining("E11000");
            assertThatThrownBy(() -> unique.insertOne(new Document("k", value))).hasMessageContaining("E11000");
        }
        new Admin(cluster.client()).run("{shardCollection: 'keySizes.c', key: {_id: 1}}");
        new Admin(cluster.client()).run("{reshardCollection: 'keySizes.c', key: {_id: 'hashed'}}");
        for (String value : values) {
            assertThat(keys.deleteOne(new Document("_id", value)).getDeletedCount())
                    .as("length %d", value.length())
                    .isOne();
        }
        cluster.client().getDatabase("keySizes").drop();
    }

    @Test
    void documentsOfAnySizeSurviveUpdatesIndexBuildsAndScans(SharedCluster cluster) {
        new Admin(cluster.client()).run("{shardCollection: 'documentSizes.c', key: {_id: 'hashed'}}");
        MongoCollection<Document> documents =
                cluster.client().getDatabase("documentSizes").getCollection("c");
        int[] sizes = IntStream.concat(IntStream.of(aroundPowersOfTwo(7, 22)), IntStream.of((16 << 20) - 64))
                .sorted()
                .toArray();
        for (int size : sizes) {
            documents.insertOne(new Document("_id", size).append("v", payload(size)));
        }
        assertThat(documents
                        .updateMany(new Document(), Document.parse("{$set: {n: 1}}"))
                        .getModifiedCount())
                .isEqualTo(sizes.length);
        documents.createIndex(new Document("n", 1).append("_id", 1));
        List<Integer> seen = new ArrayList<>();
        documents.find(new Document("n", 1)).sort(new Document("_id", 1)).forEach(document -> {
            seen.add(document.getInteger("_id"));
            assertThat(Arrays.mismatch(document.get("v", Binary.class).getData(), payload(seen.getLast())))
                    .isEqualTo(-1);
        });
        assertThat(seen).isEqualTo(IntStream.of(sizes).boxed().toList());
        cluster.client().getDatabase("documentSizes").drop();
    }

    @Test
    @Tag("scaled")
    void batchesOfAnyLengthAreComplete(SharedCluster cluster) {
        MongoCollection<Document> documents =
                cluster.client().getDatabase("batchSizes").getCollection("c");
        for (int count : IntStream.of(64, 100, 101, 128, 256, 1_000, 1_024, 10_000)
                .limit(TestSize.of(7, 8))
                .flatMap(limit -> IntStream.of(limit - 1, limit, limit + 1))
                .toArray()) {
            documents.insertMany(IntStream.range(0, count)
                    .mapToObj(i -> new Document("n", i))
                    .toList());
            documents.createIndex(new Document("n", 1));
            assertThat(documents
                            .updateMany(Document.parse("{n: {$gte: 0}}"), Document.parse("{$inc: {n: 1}}"))
                            .getModifiedCount())
                    .isEqualTo(count);
            assertThat(documents
                            .find()
                            .sort(new Document("n", 1))
                            .map(document -> document.getInteger("n"))
                            .into(new ArrayList<>()))
                    .isEqualTo(IntStream.rangeClosed(1, count).boxed().toList());
            assertThat(documents.deleteMany(new Document()).getDeletedCount()).isEqualTo(count);
            documents.drop();
        }
    }

    private static byte[] payload(int size) {
        byte[] bytes = new byte[size];
        new SplittableRandom(size).nextBytes(bytes);
        return bytes;
    }
}
