package io.ostraka.acceptance.search;

import static io.ostraka.acceptance.support.Awaiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SearchMovementTest {
    @TempDir
    Path directory;

    @Test
    @Tag("scaled")
    void resultsStayCompleteWhileDataMoves() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            admin.run("{balancerStop: 1}");
            admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
            Corpus corpus = new Corpus(client.getDatabase("d").getCollection("c"));
            corpus.insert(TestSize.of(600, 4_000, 20_000));
            corpus.createIndexes();
            admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
            for (String command : List.of(
                    "{moveRange: 'd.c', min: {_id: 20}, max: {_id: MaxKey}, toShard: 'shard1'}",
                    "{moveRange: 'd.c', min: {_id: 20}, max: {_id: 300}, toShard: 'shard0', waitForDelete: true}",
                    "{reshardCollection: 'd.c', key: {group: 'hashed'}, reversible: true}",
                    "{revertReshardCollection: 'd.c'}",
                    "{unshardCollection: 'd.c', toShard: 'shard1'}")) {
                CompletableFuture<Document> moving = CompletableFuture.supplyAsync(() -> admin.run(command));
                while (!moving.isDone()) {
                    corpus.writeAndCheck();
                }
                assertThat(moving).isCompleted();
                corpus.writeAndCheck();
            }
            corpus.collection.aggregate(List.of(new Document("$out", "c"))).toCollection();
            Corpus.awaitReady(corpus.collection);
            corpus.writeAndCheck();
        }
    }

    @Test
    @Tag("long")
    void aRecipientDoesNotServeADefinitionThatWasReplacedWhileItHadNoChunks() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            admin.run("{balancerStop: 1}");
            admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
            admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
            Corpus corpus = new Corpus(client.getDatabase("d").getCollection("c"));
            corpus.insert(100);
            corpus.createIndexes();
            String move = "{moveRange: 'd.c', min: {_id: 20}, max: {_id: MaxKey}, waitForDelete: true, toShard: ";
            corpus.collection.updateSearchIndex("default", Document.parse("{mappings: {dynamic: false}}"));
            admin.run(move + "'shard1'}");
            admin.run(move + "'shard0'}");
            corpus.collection.updateSearchIndex("default", Document.parse("{mappings: {dynamic: true}}"));
            Corpus.awaitReady(corpus.collection);
            admin.run(move + "'shard1'}");
            corpus.writeAndCheck();
        }
    }

    @Test
    void aDamagedIndexIsRebuiltAndADroppedOneIsDeleted() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(1).withFolder(directory));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Corpus corpus = new Corpus(client.getDatabase("d").getCollection("c"));
            corpus.insert(4_500);
            corpus.createIndexes();
            corpus.insert(50);
            cluster.faults().stop("shard0");
            Path largest;
            try (Stream<Path> files = Files.walk(directory)) {
                largest = files.filter(
                                file -> directory.relativize(file).toString().contains("search"))
                        .max(Comparator.comparingLong(file -> file.toFile().length()))
                        .orElseThrow();
            }
            byte[] bytes = Files.readAllBytes(largest);
            bytes[bytes.length / 2]++;
            Files.write(largest, bytes);
            cluster.faults().heal();
            Corpus.awaitReady(corpus.collection);
            corpus.writeAndCheck();
            assertThat(Files.exists(largest) && Arrays.equals(Files.readAllBytes(largest), bytes))
                    .isFalse();

            corpus.collection.drop();
            await(() -> !Files.exists(largest.getParent()));
        }
    }

    @Test
    @Tag("long")
    void aNewPrimaryHasItsOwnIndex() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(1).withMembers(3));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Corpus corpus = new Corpus(client.getDatabase("d").getCollection("c"));
            corpus.insert(6_000);
            corpus.createIndexes();
            for (int round = 0; round < 3; round++) {
                cluster.faults().stop(cluster.faults().primary("shard0"));
                corpus.writeAndCheck();
                cluster.faults().heal();
            }
        }
    }
}
