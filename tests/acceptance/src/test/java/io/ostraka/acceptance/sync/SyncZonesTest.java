package io.ostraka.acceptance.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.server.embedded.ClusterSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
}
