package io.ostraka.acceptance.undo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.SharedCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Restores collections that were created again, placed by hand, replaced or capped. */
@NullMarked
@ExtendWith(SharedCluster.class)
class CollectionUndoTest {
    private final Database db;
    private final Database config;
    private final String uri;
    private final Path directory;

    CollectionUndoTest(SharedCluster shared, @TempDir Path directory) {
        db = new Database(shared.client(), "undoCollection" + Integer.toHexString(directory.hashCode()));
        config = new Database(shared.client(), "config");
        uri = shared.cluster().connectionString();
        this.directory = directory;
    }

    @AfterEach
    void drop() {
        db.run("{dropDatabase: 1}");
    }

    private UndoRun undo(BsonTimestamp time, String name) {
        return new UndoRun(uri, "--ns", db.name(), "--time", time, "--dir", directory.resolve(name), "--apply");
    }

    private BsonDocument entry(String collection) {
        return Objects.requireNonNull(config.collection("collections")
                .find(Filters.eq(db.name() + "." + collection))
                .first());
    }

    private List<String> shards(String collection) {
        return config.collection("chunks")
                .distinct("shard", Filters.eq("uuid", entry(collection).get("uuid")), String.class)
                .into(new ArrayList<>());
    }

    @Test
    void aUniqueIndexReturnsAlthoughTheApplicationHasWrittenDuplicates() {
        db.shardByTenant("c", 5);
        db.run("{createIndexes: 'c', indexes: [{key: {tenant: 1, n: 1}, name: 'n', unique: true}]}");
        db.insert("c", "{_id: 1, tenant: 1, n: 1}, {_id: 2, tenant: 1, n: 2}, {_id: 3, tenant: 7, n: 1}");
        Map<String, Object> before = db.describe();
        BsonTimestamp time = db.now();
        db.run("{drop: 'c'}");
        db.insert("c", """
                {_id: 1, tenant: 1, n: 9}, {_id: 2, tenant: 1, n: 9}, {_id: 4, tenant: 1, n: 9}, {_id: 5, tenant: 1, n: 9},
                {_id: 6, tenant: [1, 2]}""");

        assertThat(undo(time, "rewind").succeeds()).contains("insert 1, replace 2, delete 3");
        assertThat(db.describe()).isEqualTo(before);

        time = db.now();
        db.run("{drop: 'c'}");
        BsonTimestamp dropped = db.now();
        db.insert("c", "{_id: 8, tenant: 1, n: 9}, {_id: 9, tenant: 1, n: 9}");
        assertThat(undo(time, "period").with("--until", dropped).exitsWith(3)).contains("Cannot create the index n");
        assertThat(db.contents("c")).hasSize(5);
    }

    @Test
    void documentsReturnAlthoughDuplicatesOfAUniqueShardKeyStay() {
        db.admin("{shardCollection: 'DB.c', key: {tenant: 1}, unique: true}");
        db.insert("c", "{_id: 1, tenant: 1}");
        Map<String, Object> before = db.describe();
        BsonTimestamp time = db.now();
        db.run("{drop: 'c'}");
        db.insert("c", "{_id: 2, tenant: 2}, {_id: 3, tenant: 2}");
        undo(time, "rewind").succeeds();
        assertThat(db.describe()).isEqualTo(before);

        time = db.now();
        db.run("{drop: 'c'}");
        BsonTimestamp dropped = db.now();
        db.insert("c", "{_id: 2, tenant: 2}, {_id: 3, tenant: 2}");
        assertThat(undo(time, "period").with("--until", dropped).exitsWith(3)).contains("is not unique", "E11000");
        assertThat(db.contents("c")).hasSize(3);
        assertThat(entry("c")).containsEntry("key", BsonDocument.parse("{tenant: 1}"));
    }

    @Test
    void shardsAndSettingsReturn() {
        db.admin("{enableSharding: 'DB', primaryShard: 'shard2'}");
        db.admin("{shardCollection: 'DB.c', key: {tenant: 1}, layout: 'insertion'}");
        db.run("{createIndexes: 'c', indexes: [{key: {n: 1}, name: 'n', global: true}]}");
        db.admin("""
                {configureCollectionBalancing: 'DB.c', enableBalancing: false, chunkSize: 3, enableAutoMerger: false,
                 balanceByLoad: true}""");
        db.admin("{setAllowMigrations: 'DB.c', allowMigrations: false}");
        db.insert("moved", "{_id: 1}");
        db.admin("{moveCollection: 'DB.moved', toShard: 'shard1'}");
        Map<String, Object> before = db.describe();
        BsonTimestamp time = db.now();
        db.run("{dropDatabase: 1}");

        assertThat(undo(time, "database").succeeds())
                .contains("move the collection to shard1")
                .doesNotContain("Cannot");
        assertThat(db.describe()).isEqualTo(before);
        assertThat(entry("c")).doesNotContainKey("layoutFields").containsAllEntriesOf(BsonDocument.parse("""
                        {noBalance: true, maxChunkSizeBytes: NumberLong(3145728), enableAutoMerge: false, balanceByLoad: true,
                         allowMigrations: false}"""));
        assertThat(shards("moved")).containsExactly("shard1");
        assertThat(config.collection("databases").find(Filters.eq(db.name())).first())
                .containsEntry("primary", new BsonString("shard2"));

        time = db.now();
        db.run("{drop: 'moved'}");
        db.insert("moved", "{_id: 2}");
        undo(time, "recreated").succeeds();
        assertThat(db.describe()).isEqualTo(before);
        assertThat(shards("moved")).containsExactly("shard1");
    }

    @Test
    void asksToRenameACollectionBackToItsDatabase() {
        Database other = new Database(db.client(), db.name() + "Other");
        db.admin("{enableSharding: 'DB', primaryShard: 'shard0'}");
        other.admin("{enableSharding: 'DB', primaryShard: 'shard1'}");
        other.insert("moved", "{_id: 'other'}");
        other.admin("{moveCollection: 'DB.moved', toShard: 'shard0'}");
        other.insert("plain", "{_id: 'other'}");
        db.insert("c", "{_id: 'own'}");
        Map<String, Object> before = db.describe();
        BsonTimestamp time = db.now();
        other.admin("{movePrimary: 'DB', to: 'shard0'}");

        for (String name : List.of("plain", "moved")) {
            db.admin("{renameCollection: '%s.%s', to: 'DB.c', dropTarget: true}", other.name(), name);
            assertThat(undo(time, "undo").exitsWith(1)).contains("another database was renamed to " + db.name() + ".c");
            db.admin("{renameCollection: 'DB.c', to: '%s.%s'}", other.name(), name);
        }
        undo(time, "undo").succeeds();
        assertThat(db.describe()).isEqualTo(before);
        assertThat(other.contents("plain")).hasSize(1);
        assertThatThrownBy(() -> db.run("{snapshotCatalog: 1, uuid: 1}")).hasMessageContaining("TypeMismatch");
        other.run("{dropDatabase: 1}");
    }

    @Test
    void undoesAnUpdateOfACappedDocumentWhoseVersionsFitNoCommand() {
        db.run("{create: 'c', capped: true, size: 20000000}");
        BsonDocument original = BsonDocument.parse("{_id: 1}").append("text", new BsonString("a".repeat(9 << 20)));
        db.collection("c").insertOne(original);
        BsonTimestamp time = db.now();
        db.collection("c").updateOne(Filters.eq(1), Updates.set("text", "b".repeat(9 << 20)));

        undo(time, "undo").succeeds();
        assertThat(original.equals(db.collection("c").find().first())).isTrue();
    }
}
