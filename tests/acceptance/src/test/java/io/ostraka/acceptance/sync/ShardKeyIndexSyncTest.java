package io.ostraka.acceptance.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.server.embedded.ClusterSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the source can change an index that only the target's shard key needs. */
@Tag("long")
class ShardKeyIndexSyncTest {
    private static final String COMPOUND = "{name: 'ab', key: {a: 1, b: 1}}";
    private static final String UNIQUE_COMPOUND = "{name: 'ab', key: {a: 1, b: 1}, unique: true}";
    private static final String TTL = "{name: 'ttl', key: {a: 1}, expireAfterSeconds: 60}";
    private static final String DROP_COMPOUND = "{dropIndexes: 'c', index: 'ab'}";
    private static final String INSERT = "{insert: 'c', documents: [{a: 1, b: 1}]}";

    private final Side source = new Side(0, ClusterSettings.DEFAULT.withShards(1));
    private final Side target = new Side(1, ClusterSettings.DEFAULT.withShards(1));

    @TempDir
    Path directory;

    @AfterEach
    void stop() {
        source.close();
        target.close();
    }

    private static String create(String... indexes) {
        return "{createIndexes: 'c', indexes: [" + String.join(", ", indexes) + "]}";
    }

    private void copy(String field, String... indexes) throws IOException {
        source.run(create(indexes), INSERT);
        Path plan = Files.writeString(
                directory.resolve("plan.json"),
                "{collections: [{namespace: 'shop.c', shard: true, key: {" + field + ": 1}}]}");
        try (SyncProcess sync = source.start("", target, "--plan", plan.toString())) {
            sync.awaitFollowing();
        }
    }

    private void assertCutoverLeaves(String... indexes) {
        source.start("cutover", target).exitsWith(0);
        assertThat(target.collection("c").countDocuments())
                .isEqualTo(source.collection("c").countDocuments());
        assertThat(target.collection("c").listIndexes())
                .extracting(index -> index.getString("name"))
                .filteredOn(name -> !name.equals("_id_"))
                .containsExactlyInAnyOrder(indexes);
    }

    @Test
    void aDroppedIndexStaysIfTheOthersCannotSupportTheKey() throws IOException {
        copy("a", COMPOUND, "{name: 'down', key: {a: -1}}", "{name: 'text', key: {a: 1, t: 'text'}}");
        source.run(DROP_COMPOUND);
        assertCutoverLeaves("ab", "down", "text");
    }

    @Test
    void aHiddenIndexStaysVisible() throws IOException {
        copy("a", COMPOUND);
        source.run("{collMod: 'c', index: {name: 'ab', hidden: true}}");
        assertCutoverLeaves("ab");
    }

    @Test
    void anIndexCanBecomeUnique() throws IOException {
        copy("a", COMPOUND);
        source.run(DROP_COMPOUND, create(UNIQUE_COMPOUND));
        assertCutoverLeaves("ab", "a_1");
    }

    @Test
    void anIndexCanBeRenamed() throws IOException {
        copy("a", COMPOUND);
        source.run(DROP_COMPOUND, create("{name: 'renamed', key: {a: 1, b: 1}}"));
        assertCutoverLeaves("renamed", "a_1");
    }

    @Test
    void aDroppedUniqueIndexIsReplaced() throws IOException {
        copy("a", UNIQUE_COMPOUND);
        source.run(DROP_COMPOUND, INSERT);
        assertCutoverLeaves("a_1");
    }

    @Test
    void aDroppedUniqueIndexOnExactlyTheKeyIsReplaced() throws IOException {
        copy("a", "{name: 'a_1', key: {a: 1}, unique: true}");
        source.run("{dropIndexes: 'c', index: 'a_1'}", INSERT);
        assertCutoverLeaves("shardKey");
    }

    @Test
    void theSourcesReplacementKeepsItsName() throws IOException {
        copy("a", UNIQUE_COMPOUND);
        source.run(DROP_COMPOUND, create("{name: 'byA', key: {a: 1}}"));
        assertCutoverLeaves("byA");
    }

    @Test
    void aNewTtlAppliesToTheKeysIndexUnderAnotherName() throws IOException {
        copy("a", "{name: 'b', key: {b: 1}}");
        source.run(create(TTL));
        assertCutoverLeaves("a_1", "b");
        assertThat(target.collection("c").listIndexes())
                .extracting(index -> index.get("expireAfterSeconds", (Number) 0).intValue())
                .contains(60);
    }

    @Test
    void aDroppedTtlIndexIsReplaced() throws IOException {
        copy("a", TTL);
        source.run("{dropIndexes: 'c', index: 'ttl'}");
        assertCutoverLeaves("a_1__id_1");
    }

    @Test
    void aPlainIndexCanReplaceATtlIndex() throws IOException {
        copy("a", TTL);
        source.run("{dropIndexes: 'c', index: 'ttl'}", create("{name: 'byA', key: {a: 1}}"));
        assertCutoverLeaves("byA");
    }

    @Test
    void theKeysIndexGetsAFreeName() throws IOException {
        copy("a", "{name: 'a_1', key: {a: 1}, sparse: true}", "{name: 'shardKey', key: {b: 1}}");
        assertCutoverLeaves("a_1", "shardKey", "shardKey2");
    }

    @Test
    void theOldSideKeepsItsIndexVisible() throws IOException {
        source.admin("{shardCollection: 'shop.c', key: {a: 1}}");
        copy("b", "{name: 'b', key: {b: 1}}");
        try (SyncProcess reverse = source.start("cutover", target, "--reverse")) {
            reverse.awaitFollowing();
        }
        target.run("{collMod: 'c', index: {name: 'a_1', hidden: true}}");
        target.start("cutover", source).exitsWith(0);
    }
}
