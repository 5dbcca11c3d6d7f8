package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.Document;
import org.junit.jupiter.api.Test;

/** Each value in each command about sharding, also inside fields, is given other types: that is never an error of the server's own. */
class WrongTypesTest {
    private static final BsonDocument OTHERS =
            BsonDocument.parse("{number: 7, text: 'x', flag: true, nothing: null, document: {a: 1}, array: [1]}");

    private static final Set<Integer> OWN_ERRORS = Set.of(1, 8);

    private static final List<String> COMMANDS = List.of(
            "{enableSharding: 'wrong', primaryShard: 'shard0'}",
            "{shardCollection: 'wrong.new', key: {k: 1}, unique: false, numInitialChunks: 1, presplitHashedZones: false,"
                    + " collation: {locale: 'simple'}, implicitlyCreateIndex: true, enforceUniquenessCheck: true}",
            "{updateZoneKeyRange: 'wrong.things', min: {k: 1}, max: {k: 2}, zone: 'here'}",
            "{addShardToZone: 'shard0', zone: 'here'}",
            "{removeShardFromZone: 'shard0', zone: 'here'}",
            "{split: 'wrong.things', middle: {k: 5}}",
            "{split: 'wrong.things', bounds: [{k: 5}, {k: 9}]}",
            "{split: 'wrong.things', find: {k: 5}}",
            "{mergeChunks: 'wrong.things', bounds: [{k: 5}, {k: 9}]}",
            "{mergeAllChunksOnShard: 'wrong.things', shard: 'shard0', maxNumberOfChunksToMerge: 2}",
            "{clearJumboFlag: 'wrong.things', find: {k: 5}}",
            "{moveChunk: 'wrong.things', find: {k: 5}, to: 'shard1', secondaryThrottle: true, waitForDelete: false}",
            "{moveRange: 'wrong.things', min: {k: 5}, max: {k: 6}, toShard: 'shard1', waitForDelete: false}",
            "{setAllowMigrations: 'wrong.things', allowMigrations: true}",
            "{balancerCollectionStatus: 'wrong.things'}",
            "{configureCollectionBalancing: 'wrong.things', chunkSize: 8, defragmentCollection: false, enableAutoMerger: true}",
            "{refineCollectionShardKey: 'wrong.things', key: {k: 1, _id: 1}}",
            // These are never carried out, as nobody is in the zone, and some keys would be nowhere.
            "{reshardCollection: 'wrong.things', key: {k: 1}, forceRedistribution: true, numInitialChunks: 1,"
                    + " zones: [{min: {k: 1}, max: {k: 2}, zone: 'nowhere'}]}",
            "{reshardCollection: 'wrong.things', key: {k: 1}, forceRedistribution: true, numInitialChunks: 1,"
                    + " shardDistribution: [{shard: 'shard0', min: {k: 5}, max: {k: 9}}]}",
            "{moveCollection: 'wrong.none', toShard: 'shard1'}",
            "{unshardCollection: 'wrong.none', toShard: 'shard1'}",
            "{setShardKey: 'wrong.none', key: {c: 1}, default: {c: 'ZZ'}}",
            "{movePrimary: 'wrong', to: 'shard0'}",
            "{getShardVersion: 'wrong.things', fullMetadata: true}",
            "{listShards: 1, filter: {draining: true}}",
            "{shardDrainingStatus: 'shard0'}",
            "{checkMetadataConsistency: 1, checkIndexes: true, cursor: {batchSize: 5}}");

    @Test
    void areTheSendersMistake() {
        Set<String> wrong = new TreeSet<>();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            Document unused = admin.run("{balancerStop: 1}");
            unused = admin.run("{shardCollection: 'wrong.things', key: {k: 1}}");
            assertThat(admin.refusal("{reshardCollection: 'wrong.things', key: {j: 1},"
                            + " shardDistribution: [{shard: 'shard0', min: {j: 5}}]}"))
                    .isEqualTo(ErrorCode.INVALID_OPTIONS.number());
            int sent = 0;
            for (String command : COMMANDS) {
                for (BsonDocument changed : changed(BsonDocument.parse(command))) {
                    sent++;
                    try {
                        unused = admin.run(Document.parse(changed.toJson()));
                    } catch (MongoCommandException refused) {
                        if (OWN_ERRORS.contains(refused.getErrorCode())) {
                            wrong.add(changed.toJson() + " → " + refused.getErrorMessage());
                        }
                    }
                }
            }
            assertThat(sent).isGreaterThan(COMMANDS.size());
        }
        assertThat(wrong).isEmpty();
    }

    /** Copies of a command, one value of each another one. */
    private static List<BsonDocument> changed(BsonDocument command) {
        List<BsonDocument> all = new ArrayList<>();
        changed(command, changed -> all.add(changed.asDocument()));
        return all;
    }

    private static void changed(BsonValue value, Consumer<BsonValue> put) {
        if (value.isDocument()) {
            for (String field : value.asDocument().keySet()) {
                Consumer<BsonValue> inside = other -> {
                    BsonDocument copy = value.asDocument().clone();
                    copy.put(field, other);
                    put.accept(copy);
                };
                OTHERS.values().forEach(inside);
                changed(value.asDocument().get(field), inside);
            }
        } else if (value.isArray()) {
            for (int i = 0; i < value.asArray().size(); i++) {
                int place = i;
                Consumer<BsonValue> inside = other -> {
                    BsonArray copy = value.asArray().clone();
                    copy.set(place, other);
                    put.accept(copy);
                };
                OTHERS.values().forEach(inside);
                changed(value.asArray().get(i), inside);
            }
        }
    }
}
