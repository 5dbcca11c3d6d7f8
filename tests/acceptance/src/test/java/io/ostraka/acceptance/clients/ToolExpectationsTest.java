package io.ostraka.acceptance.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.IndexOptions;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The error phrases and reply shapes of MongoDB 8.0 that programs depend on. */
@ExtendWith(SharedCluster.class)
class ToolExpectationsTest {
    @BeforeAll
    static void createCollections(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        admin.run("{enableSharding: 'phrases', primaryShard: 'shard0'}");
        admin.run("{shardCollection: 'phrases.sharded', key: {k: 1}}");
        admin.run("{split: 'phrases.sharded', middle: {k: 10}}");
        MongoCollection<Document> plain = shared.client().getDatabase("phrases").getCollection("c");
        plain.insertOne(Document.parse("{_id: 1, a: 1}"));
        plain.createIndex(new Document("a", 1), new IndexOptions().unique(true));
        shared.client().getDatabase("phrases").getCollection("other").insertOne(new Document());
    }

    @AfterAll
    static void dropCollections(SharedCluster shared) {
        shared.client().getDatabase("phrases").drop();
    }

    /** MongoDB 8.0 has replaced the phrase "already sharded", which programs still expect. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            admin   | {split: 'phrases.sharded', middle: {k: 10}} | is a boundary key of existing chunk
            admin   | {split: 'phrases.sharded', middle: {k: MaxKey}} | is a boundary key of existing chunk
            admin   | {shardCollection: 'phrases.sharded', key: {j: 1}} | already sharded
            admin   | {shardCollection: 'phrases.other', key: {j: 1}} | Please create an index that starts with the proposed shard key
            admin   | {enableSharding: 'phrases', primaryShard: 'shard1'} | database already created on a primary
            admin   | {replSetGetStatus: 1} | not supported through mongos
            admin   | {renameCollection: 'phrases.c', to: 'phrases.other'} | target namespace exists
            phrases | {unknown: 1} | no such command
            phrases | {create: 'c', capped: true, size: 4096} | already exists
            phrases | {dropIndexes: 'missing', index: '*'} | ns not found
            phrases | {listIndexes: 'missing'} | ns does not exist
            phrases | {dropIndexes: 'c', index: 'missing'} | index not found with name
            phrases | {dropIndexes: 'c', index: {b: 1}} | can't find index with key
            phrases | {createIndexes: 'c', indexes: [{key: {a: 1}, name: 'b', unique: true}]} | already exists with a different name
            phrases | {createIndexes: 'c', indexes: [{key: {b: 1}, name: 'a_1'}]} | existing index has the same name
            phrases | {findAndModify: 'c', query: {_id: 2}, update: {a: 1}, upsert: true} | E11000 duplicate key error collection: phrases.c index: a_1 dup key:
            phrases | {findAndModify: 'c', query: {_id: 1}, update: {$set: {_id: 2}}} | would modify the immutable field '_id'
            phrases | {find: 'c', filter: {$text: {$search: 'a'}}} | text index required
            phrases | {find: 'c', filter: {p: {$near: [0, 0]}}} | unable to find index for $geoNear query
            phrases | {find: 'c', hint: 'missing'} | hint provided does not correspond to an existing index
            phrases | {find: 'c', tailable: true} | tailable cursor requested on non capped collection
            """)
    void anErrorHasThePhraseThatProgramsMatch(String database, String command, String phrase, SharedCluster shared) {
        assertThatThrownBy(() -> shared.client().getDatabase(database).runCommand(Document.parse(command)))
                .hasMessageContaining(phrase);
    }

    @Test
    void statisticsOfSystemDatabasesHaveAnEntryForEachServer(SharedCluster shared) {
        MongoDatabase config = shared.client().getDatabase("config");
        List<String> shards =
                config.getCollection("shards").distinct("host", String.class).into(new ArrayList<>());
        for (String name : List.of("admin", "config")) {
            Document stats =
                    shared.client().getDatabase(name).runCommand(Document.parse("{dbStats: 1, freeStorage: 1}"));
            assertThat(stats.get("raw", Document.class)).containsOnlyKeys(shards);
        }
        assertThat(config.runCommand(new Document("collStats", "chunks")).get("shards", Document.class))
                .containsOnlyKeys("config");
        Document validation = config.runCommand(new Document("validate", "shards"));
        assertThat(validation).containsEntry("valid", true).containsKey("nrecords");
        assertThat(validation.get("raw", Document.class)).containsOnlyKeys("config");
    }
}
