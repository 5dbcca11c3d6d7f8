package io.ostraka.acceptance.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Index maintenance as an unsharded schema sends it. Shard i owns the values of {@code k} from 10 i. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class GlobalUniqueIndexesTest {
    private static final String EMAIL = "{key: {email: 1}, name: 'email_1', unique: true}";
    private static final AtomicInteger DATABASES = new AtomicInteger();

    private Admin admin;
    private MongoDatabase database;
    private MongoCollection<Document> users;

    @BeforeEach
    void createDatabase(SharedCluster cluster) {
        admin = new Admin(cluster.client());
        database = cluster.client().getDatabase("globalUnique" + DATABASES.incrementAndGet());
        users = database.getCollection("users");
        run("{enableSharding: '@', primaryShard: 'shard0'}");
    }

    @AfterEach
    void indexesMatch() {
        assertThat(run("{validate: 'users'}")).containsEntry("valid", true);
        database.drop();
    }

    /** A command that names the database, as {@code @}, runs on admin. */
    private Document run(String command) {
        return command.contains("@")
                ? admin.run(command.replace("@", database.getName()))
                : database.runCommand(Document.parse(command));
    }

    private MongoCommandException failure(String command) {
        return Assertions.assertThrows(MongoCommandException.class, () -> run(command), command);
    }

    private void shard(boolean globalUniqueIndexes) {
        run("{shardCollection: '@.users', key: {k: 1}, globalUniqueIndexes: " + globalUniqueIndexes + "}");
        run("{moveRange: '@.users', min: {k: 10}, max: {k: MaxKey}, toShard: 'shard1'}");
    }

    private static String create(String specs) {
        return "{createIndexes: 'users', indexes: [" + specs + "]}";
    }

    private static String modify(String change) {
        return "{collMod: 'users', index: {keyPattern: {email: 1}, " + change + "}}";
    }

    private void insert(String document) {
        users.insertOne(Document.parse(document));
    }

    private void assertDuplicate(String document) {
        assertThatThrownBy(() -> insert(document)).hasMessageContaining("E11000");
    }

    private Object setting() {
        return admin.row(users.getNamespace().getFullName()).get("globalUniqueIndexes");
    }

    private List<String> globalIndexes() {
        return users.listIndexes().into(new ArrayList<>()).stream()
                .filter(index -> index.containsKey("global"))
                .map(index -> index.getString("name"))
                .toList();
    }

    @Test
    void laterUniqueIndexesBecomeGlobalIfTheyMust() {
        shard(true);
        assertThat(setting()).isEqualTo(true);
        String schema = create(EMAIL.replace("unique", "sparse: true, unique")
                + ", {key: {k: 1, n: 1}, name: 'local', unique: true}, {key: {n: 1}, name: 'plain'}"
                + ", {key: {p: 1}, name: 'partial', unique: true, partialFilterExpression: {p: {$gt: 0}}}"
                + ", {key: {c: 1}, name: 'collated', unique: true, sparse: true, collation: {locale: 'en', strength: 2}}"
                + ", {key: {t: 1}, name: 'ttl', unique: true, sparse: true, expireAfterSeconds: 2000000000}");
        assertThat(run(schema)).containsEntry("numIndexesBefore", 2).containsEntry("numIndexesAfter", 8);
        assertThat(run(schema)).containsEntry("numIndexesBefore", 8);
        assertThat(globalIndexes()).containsExactlyInAnyOrder("email_1", "partial", "collated", "ttl");

        insert("{k: 1, email: 'a', p: 1, c: 'x', t: {$date: 1700000000000}}");
        insert("{k: 2, p: 0}");
        insert("{k: 12, p: 0}");
        for (String field : List.of("email: 'a'", "p: 1", "c: 'X'", "t: {$date: 1700000000000}")) {
            assertDuplicate("{k: 11, " + field + "}");
        }
        assertThat(failure(create(EMAIL)).getErrorCodeName()).isEqualTo("IndexKeySpecsConflict");
        run("{collMod: 'users', index: {name: 'ttl', expireAfterSeconds: 1999999999}}");

        users.dropIndexes();
        users.deleteOne(new Document("k", 2));
        run(create(EMAIL));
        assertThat(globalIndexes()).containsExactly("email_1");
        assertDuplicate("{k: 3}");
    }

    @Test
    void repeatingShardCollectionChangesTheSetting() {
        shard(false);
        assertThat(failure(create(EMAIL))).hasMessageContaining("repeat shardCollection with globalUniqueIndexes");
        run("{shardCollection: '@.users', key: {k: 1}, globalUniqueIndexes: true}");
        run("{shardCollection: '@.users', key: {k: 1}}");
        run(create(EMAIL));
        run("{shardCollection: '@.users', key: {k: 1}, globalUniqueIndexes: false}");
        assertThat(setting()).isNull();
        assertThat(globalIndexes()).containsExactly("email_1");
    }

    @Test
    @Tag("long")
    void aDefaultCollationMakesAnIndexOnTheShardKeyGlobal() {
        run("{create: 'users', collation: {locale: 'en', strength: 2}}");
        run("{shardCollection: '@.users', key: {k: 1}, collation: {locale: 'simple'}, globalUniqueIndexes: true}");
        run("{moveRange: '@.users', min: {k: 'a'}, max: {k: MaxKey}, toShard: 'shard1'}");
        run(create("{key: {k: 1}, name: 'name', unique: true}"));
        insert("{k: 'X'}");
        assertDuplicate("{k: 'x'}");
    }

    @Test
    void theImplicitShardKeyIndexBecomesUnique() {
        shard(true);
        String unique = create("{key: {k: 1}, name: 'k_1', unique: true}");
        insert("{_id: 1, k: 11}");
        insert("{_id: 2, k: 11}");
        assertThat(failure(unique).getErrorCodeName()).isEqualTo("DuplicateKey");
        insert("{_id: 3, k: 11}");
        users.deleteMany(Document.parse("{_id: {$gt: 1}}"));
        run(unique);
        assertDuplicate("{k: 11}");
        assertThat(globalIndexes()).isEmpty();
    }

    @Test
    @Tag("long")
    void aUniqueShardKeyNeedsItsUniqueIndex() {
        String shard = "{shardCollection: '@.users', key: {k: 1}, unique: true, globalUniqueIndexes: true}";
        run(create("{key: {k: 1}, name: 'k_1'}, " + EMAIL));
        assertThat(failure(shard)).hasMessageContaining("is not unique");
        users.dropIndex("k_1");
        run(shard);
        insert("{k: 1, email: 1}");
        assertDuplicate("{k: 1, email: 2}");
        users.createIndex(Document.parse("{k: 1, n: 1}"));
        assertThat(failure("{refineCollectionShardKey: '@.users', key: {k: 1, n: 1}}"))
                .hasMessageContaining("is not unique");
        assertThat(globalIndexes()).containsExactly("email_1");
    }

    @Test
    void aHiddenIndexStaysUniqueButServesNoLookup() {
        shard(true);
        run(create(EMAIL));
        insert("{k: 1, email: 'a'}");
        for (boolean hidden : List.of(true, false)) {
            assertThat(run(modify("hidden: " + hidden))).containsEntry("hidden_new", hidden);
            assertDuplicate("{k: 11, email: 'a'}");
            assertThat(users.find(new Document("email", "a")).explain().toJson().contains("SINGLE_SHARD"))
                    .isEqualTo(!hidden);
        }
    }

    @Test
    void collModMakesAnIndexUniqueAcrossShards() {
        shard(true);
        run(create("{key: {email: 1}, name: 'email_1'}"));
        List.of("{k: 1, email: 'a'}", "{k: 11, email: 'a'}", "{k: 2, email: 'b'}")
                .forEach(this::insert);
        assertThat(failure(modify("unique: true"))).hasMessageContaining("prepareUnique=false");
        run(modify("prepareUnique: true"));
        run(modify("prepareUnique: false"));
        insert("{k: 2, email: 'a'}");

        assertThat(run(modify("prepareUnique: true"))).containsEntry("prepareUnique_new", true);
        assertDuplicate("{k: 12, email: 'b'}");
        assertThat(users.find(new Document("email", "a"))).hasSize(3);
        users.deleteOne(Document.parse("{k: 2, email: 'a'}"));
        assertThat(failure(modify("unique: true")))
                .hasMessageContainingAll("CannotConvertIndexToUnique", "email: \"a\"");
        assertDuplicate("{k: 12, email: 'b'}");

        users.deleteOne(new Document("k", 1));
        assertThat(run(modify("unique: true").replace("}}", "}, dryRun: true}")))
                .doesNotContainKey("unique_new");
        assertThat(globalIndexes()).isEmpty();
        assertThat(run(modify("unique: true"))).containsEntry("unique_new", true);
        assertThat(globalIndexes()).containsExactly("email_1");
        assertDuplicate("{k: 1, email: 'a'}");
        run(create(EMAIL));
    }

    @Test
    @Tag("long")
    void reshardingAndRefiningKeepUniqueIndexesEnforced() {
        shard(false);
        run(create("{key: {k: 1, n: 1}, name: 'kn', unique: true}"));
        insert("{k: 1, n: 1, r: 1}");
        String reshard = "{reshardCollection: '@.users', key: {r: 1}, numInitialChunks: 1";
        assertThat(failure(reshard + "}")).hasMessageContaining("globalUniqueIndexes");
        run(reshard + ", globalUniqueIndexes: true, dryRun: true}");
        assertThat(setting()).isNull();
        assertThat(globalIndexes()).isEmpty();

        run(reshard + ", globalUniqueIndexes: true, reversible: true}");
        assertDuplicate("{k: 1, n: 1, r: 2}");
        run("{finalizeReshardCollection: '@.users'}");
        assertThat(setting()).isEqualTo(true);

        run(create("{key: {r: 1, m: 1}, name: 'rm', unique: true}"));
        String refine = "{refineCollectionShardKey: '@.users', key: {r: 1, s: 1}}";
        assertThat(failure(refine)).hasMessageContaining("index");
        assertThat(globalIndexes()).containsExactly("kn");
        users.createIndex(Document.parse("{r: 1, s: 1}"));
        run(refine);
        assertThat(globalIndexes()).containsExactlyInAnyOrder("kn", "rm");
        assertDuplicate("{k: 2, r: 1, s: 2}");

        run("{unshardCollection: '@.users', toShard: 'shard0'}");
        assertThat(setting()).isNull();
    }
}
