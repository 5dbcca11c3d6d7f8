package io.ostraka.sharding.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.ShardId;
import java.util.Optional;
import org.bson.BsonDocument;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChangelogAuthorTest {
    @ParameterizedTest
    @CsvSource({
        "moveChunk.start, d.c, donor",
        "moveChunk.commit, d.c, donor",
        "moveChunk.error, d.c, donor",
        "moveChunk.from, d.c, donor",
        "moveChunk.to, d.c, recipient",
        "movePrimary.start, d, donor",
        "shardCollection.end, d.c.with.dots, primary",
        "refineCollectionShardKey.start, d.c, primary",
        "renameCollection, d.c, primary",
        "dropCollection, d.c, primary",
        "dropDatabase, d, primary",
        "dropDatabase, missing, config",
        "createDatabase, d, config",
        "split, d.c, config",
        "addShard, '', config"
    })
    void anEntryNamesTheShardThatMongoDbNames(String what, String namespace, String expected) {
        Optional<ShardId> author = ChangelogAuthor.of(
                what,
                namespace,
                BsonDocument.parse("{from: 'donor', to: 'recipient'}"),
                database -> Optional.of(new ShardId("primary")).filter(_ -> database.equals("d")));
        assertThat(author.orElse(ShardId.CONFIG).name()).isEqualTo(expected);
    }
}
