package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.sharding.protocol.MigrationRequests.MovePageRequest;
import java.nio.file.Path;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shard returns InternalError for every read of a damaged file. */
@NullMarked
class RepeatedInternalErrorTest {
    @Test
    @Tag("long")
    void indexBuildAndMigrationRollBack(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient donor =
                            ClusterByHand.direct(cluster.members("a").getFirst())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                MongoDatabase database = client.getDatabase("d");
                database.getCollection("c").insertOne(new Document("_id", 1));
                admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
                new Admin(donor).run("""
                        {configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {errorCode: 1, failInternalCommands: true,
                         failCommands: ['_shardsvrCreateIndexes', '@']}}""".replace("@", MovePageRequest.NAME));

                Document build =
                        Document.parse("{createIndexes: 'c', indexes: [{key: {k: 1}, name: 'k'}], maxTimeMS: 20000}");
                assertThatThrownBy(() -> database.runCommand(build)).hasMessageContaining("InternalError");
                assertThatThrownBy(() -> admin.run("{moveChunk: 'd.c', find: {_id: 1}, to: 'b', maxTimeMS: 20000}"))
                        .hasMessageContaining("failed repeatedly");

                assertThat(database.getCollection("c").listIndexes()).hasSize(1);
                assertThat(database.getCollection("c").find()).hasSize(1);
                database.runCommand(Document.parse("{drop: 'c', maxTimeMS: 20000}"));
            }
        }
    }
}
