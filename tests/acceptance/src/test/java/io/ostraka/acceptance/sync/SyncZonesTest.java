package io.ostraka.acceptance.sync;

import static io.ostraka.acceptance.tenants.MarkedTenant.MARKER;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClients;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.DocumentId;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.state.RangeLog;
import io.ostraka.sync.state.RetryQueue;
import io.ostraka.sync.state.StateStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class SyncZonesTest {
    @Test
    void zonesThatAreAddedLaterAreFollowedAndTheCutoverNamesAStartForStreams() {
        try (Side source = new Side(0, ClusterSettings.DEFAULT.withShards(2));
                Side target = new Side(1, ClusterSettings.DEFAULT.withShards(2))) {
            String index = "{createIndexes: 'users', indexes: [{key: {e: 1}, name: 'e', global: GLOBAL}]}";
            List.of(source, target).forEach(side -> side.admin("{addShardToZone: 'shard0', zone: 'EU'}"));
            source.admin("{shardCollection: 'shop.early', key: {k: 1}, globalUniqueIndexes: true}");
            source.admin("{updateZoneKeyRange: 'shop.early', min: {k: 0}, max: {k: 9}, zone: 'EU'}");
            source.admin("{shardCollection: 'shop.users', key: {k: 1}}");
            source.run(index.replace("GLOBAL", "true"));
            String output;
            try (SyncProcess sync = source.start("", target)) {
                sync.awaitFollowing();
                source.run(index.replace("GLOBAL", "{zone: 'EU'}"));
                source.admin("{updateZoneKeyRange: 'shop.users', min: {k: 0}, max: {k: 9}, zone: 'EU'}");
                source.run("{insert: 'users', documents: [{_id: 1, k: 1}]}");
                output = source.start("cutover", target).exitsWith(0);
            }
            target.run("{insert: 'users', documents: [{_id: 2, k: 20}]}");

            assertThat(target.client
                            .getDatabase("config")
                            .getCollection("tags")
                            .find()
                            .map(tag -> tag.get("ns")))
                    .contains("shop.early", "shop.users");
            Matcher time =
                    Pattern.compile("Timestamp\\(\\{t: (\\d+), i: (\\d+)}\\)").matcher(output);
            assertThat(time.find()).as(output).isTrue();
            try (var events = target.collection("users")
                    .watch()
                    .startAtOperationTime(
                            new BsonTimestamp(Integer.parseInt(time.group(1)), Integer.parseInt(time.group(2))))
                    .cursor()) {
                assertThat(events.next().getDocumentKey().getInt32("_id").getValue())
                        .isEqualTo(2);
            }
        }
    }

    @Test
    void anIndexKeepsItsZoneAndAPlanThatDropsZonesIsRejected(@TempDir Path directory) throws IOException {
        try (Side source = new Side(0, ClusterSettings.DEFAULT.withShards(2));
                Side target = new Side(1, ClusterSettings.DEFAULT.withShards(2))) {
            source.admin("{addShardToZone: 'shard0', zone: 'EU'}");
            source.admin("{shardCollection: 'shop.users', key: {k: 1}}");
            source.admin("{updateZoneKeyRange: 'shop.users', min: {k: 0}, max: {k: 9}, zone: 'EU'}");
            source.run("""
            {createIndexes: 'users', indexes: [{key: {e: 1, k: 1}, name: 'e', unique: true, global: {zone: 'EU'}},
              {key: {n: 1, e: 1}, name: 'n', global: {zone: 'EU'}}]}""");
            source.run(
                    "{createIndexes: 'users', indexes: [{key: {k: 1, p: 1}, name: 'p'}]}",
                    "{collMod: 'users', index: {name: 'p', prepareUnique: true}}");
            source.run("{createSearchIndexes: 'users', indexes: [{definition: {mappings: {dynamic: true}}}]}");
            String plan = Files.writeString(
                            directory.resolve("plan.json"),
                            "{collections: [{namespace: 'shop.users', shard: true, key: {n: 1}, globalUniqueIndexes: true, unconfirmed: true}]}")
                    .toString();

            assertThat(source.start("check", target, "--plan", plan, "--trial-port", "" + Side.port(2))
                            .exitsWith(1))
                    .contains("shop.users uses the zone 'EU'", "error: The plan replaces the zone ranges of shop.users")
                    .contains("error: The index p of shop.users has prepareUnique")
                    .contains("warning: The plan for shop.users was chosen from the log or profile of a shard")
                    .contains("warning: The search index default of shop.users is not copied")
                    .doesNotContain("Ostraka rejects");

            source.run("{dropIndexes: 'users', index: 'p'}");
            Files.writeString(Path.of(plan), Files.readString(Path.of(plan)).replace("unconfirmed", "replaceZones"));
            target.admin("{addShardToZone: 'shard1', zone: 'EU'}");
            try (SyncProcess sync = source.start("", target, "--plan", plan)) {
                sync.awaitFollowing();
            }
            assertThat(target.collection("users").listIndexes())
                    .filteredOn(index -> new Document("zone", "EU").equals(index.get("global")))
                    .extracting(index -> index.get("name"))
                    .containsExactlyInAnyOrder("e", "n");
        }
    }

    @Test
    void theStoredResumeTokenIsEncryptedAndResumes() {
        try (Side source = new Side(0, ClusterSettings.DEFAULT.withShards(1));
                Side target = new Side(1, ClusterSettings.DEFAULT.withShards(1))) {
            List.of(source, target).forEach(side -> side.admin("{addShardToZone: 'shard0', zone: 'EU'}"));
            source.admin("{shardCollection: 'shop.users', key: {k: 1}}");
            source.admin("{updateZoneKeyRange: 'shop.users', min: {k: 0}, max: {k: 9}, zone: 'EU'}");
            try (SyncProcess sync = source.start("", target)) {
                sync.awaitFollowing();
            }
            Document job = target.client
                    .getDatabase("admin")
                    .getCollection("ostraka_sync")
                    .find(new Document("_id", "job"))
                    .first();
            for (String field : List.of("token", "complete")) {
                assertThat(job.getEmbedded(List.of(field, "_data"), String.class))
                        .as("only the time")
                        .hasSize(18);
            }

            source.run("{insert: 'users', documents: [{_id: 1, k: 1}]}");
            source.start("cutover", target).exitsWith(0);
            assertThat(target.collection("users").countDocuments()).isOne();
        }
    }

    @Test
    void theStoredProgressHasNoIdOfAZonedCollection() {
        try (Side source = new Side(0, ClusterSettings.DEFAULT.withShards(1));
                Side target = new Side(1, ClusterSettings.DEFAULT.withShards(1));
                Endpoint from = new Endpoint("source", _ -> MongoClients.create(source.uri));
                Endpoint to = new Endpoint("target", _ -> MongoClients.create(target.uri))) {
            target.admin("{addShardToZone: 'shard0', zone: 'EU'}");
            target.admin("{updateZoneKeyRange: 'shop.leader', min: {k: 0}, max: {k: 9}, zone: 'EU'}");
            target.admin("{shardCollection: 'shop.leader', key: {k: 1}}");
            target.admin("{shardCollection: 'shop.users', key: {k: 1}, colocateWith: 'shop.leader'}");
            source.collection("users")
                    .insertMany(IntStream.range(0, 400)
                            .mapToObj(i -> Bsons.encode(Bsons.doc("_id", MARKER + i, "padding", "x".repeat(100_000))))
                            .toList());
            RangeLog log = new StateStore(to).copied();
            RetryQueue queue = new RetryQueue(from, to);
            DocumentId id = DocumentId.of(source.collection("users").find().first());

            List<RangeLog.Task> tasks = log.remaining(from, "shop.users", "first", true);
            log.finish(tasks.get(1));
            queue.add("shop.users", Map.of(id, "a duplicate key"));
            queue.add("shop.users", Map.of(id, "the same key"));

            assertThat(tasks).hasSize(3);
            assertThat(tasks.get(1).range().min().getString("_id").getValue()).startsWith(MARKER);
            assertThat(log.remaining(from, "shop.users", "first", true)).containsExactly(tasks.get(0), tasks.get(2));
            assertThat(queue.page(Optional.empty()))
                    .extracting(RetryQueue.Entry::id)
                    .containsExactly(id);
            for (String suffix : List.of("_copied", "_retries")) {
                assertThat(to.list(StateStore.PREFIX + suffix, Bsons.doc()))
                        .singleElement()
                        .extracting(
                                stored -> new String(RawDocument.of(stored).toByteArray(), StandardCharsets.ISO_8859_1))
                        .asString()
                        .doesNotContain(MARKER);
            }
            queue.remove(queue.page(Optional.empty()));
            assertThat(queue.page(Optional.empty())).isEmpty();
        }
    }
}
