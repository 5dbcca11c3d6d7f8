package io.ostraka.acceptance.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.ClientSessionOptions;
import com.mongodb.MongoCommandException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.FullPool;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.testing.Seeds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Global indexes through the Java driver. Shard i owns the values of {@code k} from 10 i. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class GlobalIndexTest {
    private static final String EMAIL = "{key: {email: 1}, name: 'email_1', unique: true, global: true}";
    private static final AtomicInteger DATABASES = new AtomicInteger();

    private SharedCluster shared;
    private Admin admin;
    private MongoDatabase database;
    private MongoCollection<Document> users;

    @BeforeEach
    void shardUsers(SharedCluster cluster) {
        shared = cluster;
        admin = new Admin(cluster.client());
        database = cluster.client().getDatabase("global" + DATABASES.incrementAndGet());
        users = database.getCollection("users");
        run("{enableSharding: '@', primaryShard: 'shard0'}");
        run("{shardCollection: '@.users', key: {k: 1}}");
        run("{moveRange: '@.users', min: {k: 10}, max: {k: 20}, toShard: 'shard1'}");
        run("{moveRange: '@.users', min: {k: 20}, max: {k: MaxKey}, toShard: 'shard2'}");
    }

    @AfterEach
    void indexesMatchAndAreDroppedWithTheirCollections() {
        for (String name : database.listCollectionNames()) {
            assertThat(run("{validate: '" + name + "'}")).containsEntry("valid", true);
            database.getCollection(name).drop();
        }
        assertThat(entryCollections()).isEmpty();
        database.drop();
    }

    /** A command that names the database, as {@code @}, runs on admin. */
    private Document run(String command) {
        return command.contains("@")
                ? admin.run(command.replace("@", database.getName()))
                : database.runCommand(Document.parse(command));
    }

    private Document create(String specs) {
        return run("{createIndexes: 'users', indexes: [" + specs + "]}");
    }

    private static Document user(int id, int k, Object email) {
        return new Document("_id", id).append("k", k).append("email", email);
    }

    private void fill(int count) {
        users.insertMany(
                IntStream.range(0, count).mapToObj(i -> user(i, i % 30, i)).toList());
    }

    private List<String> entryCollections() {
        return admin.config("collections")
                .distinct(
                        "_id", Filters.regex("_id", "^" + database.getName() + ".system(?!.*[.]ids[.])"), String.class)
                .into(new ArrayList<>());
    }

    private Document plan(String filter) {
        return users.find(Document.parse(filter))
                .explain()
                .getEmbedded(List.of("queryPlanner", "winningPlan"), Document.class);
    }

    private List<String> shardsOf(String filter) {
        return plan(filter).getList("shards", Document.class).stream()
                .map(shard -> shard.getString("shardName"))
                .toList();
    }

    private static void assertDuplicate(ThrowingCallable write) {
        assertThatThrownBy(write).hasMessageContaining("E11000");
    }

    @Test
    void manyEntriesWaitForMemoryWhileFewDoNot() {
        create(EMAIL);
        MemoryPool budget = MemoryPool.HEAP;
        MemoryUse entries = MemoryUse.INDEX_ENTRIES;
        CompletableFuture<Void> large;
        try (FullPool _ = new FullPool(Ceiling.CLIENT)) {
            large = CompletableFuture.runAsync(
                    () -> users.insertOne(
                            user(0, 15, IntStream.range(0, 1_000).boxed().toList())),
                    Thread.ofPlatform()::start);
            Awaiting.await(() -> budget.waiting(entries) > 0);
            users.insertOne(user(1, 15, "small"));
        }
        large.join();
        assertThat(users.countDocuments()).isEqualTo(2);
    }

    @Test
    void aLookupOfSeveralValuesFindsADocumentThatChangesBetweenThem() {
        create(EMAIL);
        users.insertOne(user(0, 25, 0));
        List<Integer> values = IntStream.range(0, 10).boxed().toList();
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> IntStream.range(0, 150)
                .forEach(i -> users.updateOne(Filters.eq("k", 25), Updates.set("email", i % values.size()))));
        int missed = 0;
        while (!writer.isDone()) {
            missed += users.find(Filters.in("email", values)).first() == null ? 1 : 0;
        }
        writer.join();
        assertThat(missed).isZero();
    }

    @Test
    void aLargeIdKeepsAllItsEntries() {
        create("{key: {email: 1}, name: 'email_1', global: true}");
        users.insertOne(user(0, 15, IntStream.range(0, 500).boxed().toList()).append("_id", "x".repeat(1 << 20)));
        assertThat(shardsOf("{email: 499}")).containsExactly("shard1");
    }

    @Test
    void aDocumentCannotOutgrowItsDelete() {
        create(EMAIL);
        users.insertOne(user(0, 0, IntStream.range(0, 60).boxed().toList()).append("k", "k".repeat(100_000)));
        assertThatThrownBy(() -> users.updateMany(
                        Filters.empty(),
                        Updates.pushEach(
                                "email", IntStream.range(60, 120).boxed().toList())))
                .hasMessageContaining("limit for one document");
        assertThat(users.deleteOne(Filters.eq("email", 1)).getDeletedCount()).isOne();
    }

    @Test
    @Tag("long")
    void aDocumentStaysDeletableUnderALargerShardKey() {
        create(EMAIL + ", {key: {k: 1, large: 1}, name: 'refined'}");
        users.insertOne(user(0, 0, IntStream.range(0, 200).boxed().toList()).append("large", "x".repeat(100_000)));
        run("{refineCollectionShardKey: '@.users', key: {k: 1, large: 1}}");
        assertThat(users.deleteOne(Filters.eq("email", 1)).getDeletedCount()).isOne();
    }

    @Test
    @Tag("long")
    void aBuildFailsOnADocumentWithTooManyEntriesInAllIndexes() {
        create(EMAIL + ", {key: {tags: 1}, name: 'tags'}");
        users.insertOne(
                user(0, 0, 0).append("tags", IntStream.range(0, 10_000).boxed().toList()));
        assertThatThrownBy(() -> create("{key: {tags: 1}, name: 'tags', global: true}"))
                .hasMessageContaining("needs 10001 global index entries");
        assertThat(users.find().hintString("tags")).hasSize(1);
        assertThat(users.deleteOne(Filters.eq("email", 0)).getDeletedCount()).isOne();
    }

    @Test
    void aLookupOfManyLargeKeysUsesOnlyTheirFirstValue() {
        create("{key: {email: 1, n: 1}, name: 'both', global: true}");
        String large = "x".repeat(10_000);
        users.insertMany(
                List.of(user(1, 1, large).append("n", 7), user(2, 15, large).append("n", -1)));
        Document filter = new Document("email", large)
                .append("n", new Document("$in", IntStream.range(0, 500).boxed().toList()));
        assertThat(users.countDocuments(filter)).isEqualTo(1);
        assertThat(shardsOf(filter.toJson())).containsExactlyInAnyOrder("shard0", "shard1");
    }

    @Test
    void aRandomFilterDrawsEachDocumentOnce() {
        fill(1_000);
        create(EMAIL);
        // Ten standard deviations around 500. Two draws would leave about 250.
        assertThat(users.deleteMany(new Document("$sampleRate", 0.5)).getDeletedCount())
                .isBetween(340L, 660L);
    }

    @Test
    void aMultiUpsertInsertsIfItsMatchIsDeletedMeanwhile() {
        create(EMAIL);
        users.insertOne(user(1, 1, 1));
        try (ClientSession session = shared.client().startSession()) {
            session.startTransaction();
            users.deleteOne(session, Filters.eq("k", 1));
            long before = findsByKey();
            CompletableFuture<Void> upsert = CompletableFuture.runAsync(
                    () -> users.updateMany(
                            Filters.eq("k", 1), Updates.set("email", 2), new UpdateOptions().upsert(true)),
                    Thread::startVirtualThread);
            Awaiting.await(() -> findsByKey() > before);
            session.commitTransaction();
            upsert.join();
        }
        assertThat(users.countDocuments(Filters.eq("email", 2))).isOne();
    }

    @Test
    void aRetryDoesNotWriteTheNextHolderOfAUniqueValue() {
        create(EMAIL);
        users.insertOne(user(1, 1, 1));
        Document delete = Document.parse("{delete: 'users', deletes: [{q: {email: 1}, limit: 1}]}")
                .append("txnNumber", 1L);
        try (MongoClient own = MongoClients.create(shared.cluster().connectionString());
                ClientSession session = own.startSession()) {
            MongoDatabase retrying = own.getDatabase(database.getName());
            assertThat(retrying.runCommand(session, delete)).containsEntry("n", 1);
            for (int k : List.of(11, 21)) {
                users.insertOne(user(2, k, 1));
                assertThat(retrying.runCommand(session, delete)).containsEntry("n", 1);
                assertThat(users.deleteOne(Filters.eq("k", k)).getDeletedCount())
                        .isOne();
            }
        }
    }

    private long findsByKey() {
        return users.aggregate(List.of(
                        Document.parse("{$indexStats: {}}"),
                        Document.parse("{$match: {name: 'k_1', shard: 'shard0'}}")))
                .first()
                .getEmbedded(List.of("accesses", "ops"), Number.class)
                .longValue();
    }

    @Test
    void explainNamesAPartialIndexThatMayOmitMatches() {
        create("{key: {email: 1}, name: 'e', global: true, partialFilterExpression: {open: true}}");
        assertThat(plan("{email: 15}").getString("whyBroadcast")).contains("global index 'e' is not used");
        assertThat(plan("{name: 15}").getString("whyBroadcast")).doesNotContain("global index");
    }

    @Test
    void theCostOfASuggestedIndexDependsOnTheIds() {
        users.insertOne(new Document("k", 1));
        assertThat(suggestedIndexCosts()).allMatch(cost -> cost.contains("makes inserts and deletes transactions"));
        users.insertOne(new Document("_id", 1).append("k", 1));
        assertThat(suggestedIndexCosts()).allMatch(cost -> cost.contains("already are") && cost.contains("one step"));
        run("{shardCollection: '@.users', key: {k: 1}, uniqueIds: false}");
        assertThat(suggestedIndexCosts()).allMatch(cost -> cost.contains("makes inserts and deletes transactions"));
    }

    /** Returns the texts of {@code explain} and {@code broadcastQueries}. */
    private List<String> suggestedIndexCosts() {
        var _ = users.find(new Document("_id", 1)).first();
        Document shape = admin.run("{broadcastQueries: 1}").getList("shapes", Document.class).stream()
                .filter(each -> users.getNamespace().getFullName().equals(each.get("ns")))
                .findFirst()
                .orElseThrow();
        return List.of(plan("{_id: 1}").getString("globalIndexCost"), shape.getString("globalIndexRemedy"));
    }

    @Test
    void aValueIsUniqueAndItsLookupIsTargeted() {
        fill(30);
        assertThat(plan("{email: 15}")).containsEntry("suggestedGlobalIndex", new Document("email", 1));
        assertThat(plan("{email: 15}").getString("globalIndexCost")).contains("zones");
        assertThat(create(EMAIL)).containsEntry("numIndexesBefore", 2).containsEntry("numIndexesAfter", 3);
        assertThat(users.listIndexes().into(new ArrayList<>()).getLast()).containsEntry("global", true);
        Document reply =
                run("{insert: 'users', documents: [{k: 1, email: 99}, {k: 1, email: 15.0}, {k: 11, email: 98}]}");
        assertThat(reply).containsEntry("n", 1);
        assertThat(reply.getList("writeErrors", Document.class).getFirst())
                .containsEntry("index", 1)
                .containsEntry("code", 11000)
                .containsEntry("keyPattern", new Document("email", 1))
                .containsEntry("keyValue", new Document("email", 15.0));
        assertThat(shardsOf("{email: 15}")).containsExactly("shard1");
        assertThat(shardsOf("{email: {$in: [1, 25]}}")).containsExactly("shard0", "shard2");
        assertThat(plan("{email: 15}").get("globalIndexLookup", Document.class)).containsEntry("entriesRead", 1);
        users.dropIndex("email_1");
        assertThat(entryCollections()).isEmpty();
        users.insertOne(user(50, 1, 15));
        assertThat(users.countDocuments(Filters.eq("email", 15))).isEqualTo(2);
    }

    @Test
    void aFailedBuildLeavesNothing() {
        fill(30);
        users.insertOne(user(50, 1, 15));
        assertThatThrownBy(() -> create("{key: {other: 1}, name: 'other', global: true}, " + EMAIL))
                .hasMessageContainingAll("E11000", "{ email: 15 }");
        for (String spec : List.of("key: {a: 'text'}", "key: {a: 'hashed'}", "key: {'$**': 1}")) {
            assertThatThrownBy(() -> create("{name: 'a', global: true, " + spec + "}"))
                    .hasMessageContaining("cannot be global");
        }
        assertThatThrownBy(() -> create("{key: {a: 1}, name: 'a', storageEngine: {ostraka: {globl: true}}}"))
                .hasMessageContaining("only field is 'global'");
        assertThat(users.listIndexes()).hasSize(2);
        assertThat(entryCollections()).isEmpty();
    }

    /** An unsharded collection with the same indexes is the model. */
    @Test
    @Tag("scaled")
    void randomWritesAndLookupsMatchAnUnshardedCollection() {
        Random random = new Random(Seeds.fixed(1));
        String indexes =
                "{key: {u: 1}, name: 'u', unique: true, sparse: true, global: true}, {key: {a: -1, b: 1}, name: 'ab', global: true},"
                        + "{key: {c: 1}, name: 'c', unique: true, global: true, partialFilterExpression: {b: 1}, collation: {locale: 'en', strength: 2}}";
        create(indexes);
        run("{createIndexes: 'model', indexes: [" + indexes + "]}");
        List<String> values =
                List.of("1", "1.0", "2", "3", "'x'", "'X'", "'y'", "null", "[]", "[4, 5]", "[5, [6]]", "{z: 1}");
        List<String> commands = List.of(
                "{insert: '#', ordered: BOOL, documents: [{_id: NEW, k: KEY, u: ANY, a: ANY}, {_id: NEW, k: KEY, b: BIT, c: ANY}, {_id: NEW, k: KEY, u: ANY}]}",
                "{update: '#', updates: [{q: {_id: OLD}, u: {$set: {u: ANY, b: BIT}}}, {q: {_id: OLD}, u: {$set: {k: KEY}}}, {q: {_id: OLD}, u: {k: KEY, c: ANY}}]}",
                "{update: '#', updates: [{q: {_id: NEW, k: KEY}, u: {$set: {u: ANY}}, upsert: true}]}",
                "{update: '#', updates: [{q: {a: ANY}, u: {$set: {a: ANY}, $unset: {u: 1}, $inc: {n: 1}}, multi: true}]}",
                "{findAndModify: '#', query: {u: ANY}, sort: {_id: 1}, update: {$set: {u: ANY, k: KEY}}}",
                "{delete: '#', deletes: [{q: {_id: OLD}, limit: 1}, {q: {u: ANY, k: {$lt: KEY}}, limit: 0}]}",
                "{find: '#', filter: {u: {$in: [ANY, ANY]}}, sort: {_id: 1}}",
                "{count: '#', query: {a: ANY, b: BIT}}",
                "{count: '#', query: {c: ANY}}",
                "{count: '#', query: {c: ANY, b: 1}, collation: {locale: 'en', strength: 2}}",
                "{count: '#', query: {u: ANY}, collation: {locale: 'en', strength: 2}}");
        AtomicInteger ids = new AtomicInteger(1);
        for (int round = 0; round < TestSize.of(200, 1_500, 5_000); round++) {
            String command = Pattern.compile("BOOL|NEW|OLD|KEY|ANY|BIT")
                    .matcher(commands.get(random.nextInt(commands.size())))
                    .replaceAll(match -> String.valueOf((Object)
                            switch (match.group()) {
                                case "BOOL" -> random.nextBoolean();
                                case "NEW" -> ids.incrementAndGet();
                                case "OLD" -> ids.get() - random.nextInt(12);
                                case "KEY" -> random.nextInt(30);
                                case "BIT" -> random.nextInt(2);
                                default -> values.get(random.nextInt(values.size()));
                            }));
            boolean inTransaction = random.nextInt(3) == 0 && !command.startsWith("{count");
            assertThat(outcome(command, "users", inTransaction))
                    .as("%s in round %d, transaction: %b", command, round, inTransaction)
                    .isEqualTo(outcome(command, "model", inTransaction));
        }
        assertThat(users.find())
                .containsExactlyInAnyOrderElementsOf(
                        database.getCollection("model").find());
    }

    private String outcome(String command, String collection, boolean inTransaction) {
        try (ClientSession session = shared.client().startSession()) {
            if (inTransaction) {
                session.startTransaction();
            }
            Document reply = database.runCommand(session, Document.parse(command.replace("#", collection)));
            List<Document> errors = reply.getList("writeErrors", Document.class, List.of());
            if (inTransaction) {
                if (!errors.isEmpty()) {
                    return "error " + errors.getFirst().get("code");
                }
                session.commitTransaction();
            }
            return Arrays.asList(
                            reply.get("n"),
                            reply.get("nModified"),
                            reply.get("value"),
                            reply.getEmbedded(List.of("cursor", "firstBatch"), Object.class),
                            errors.stream()
                                    .map(error -> error.get("index") + ": " + error.get("code"))
                                    .toList())
                    .toString();
        } catch (MongoCommandException e) {
            return "error " + e.getCode();
        }
    }

    @Test
    void largeMultiDocumentWritesReachEachDocumentOnce() {
        create(EMAIL);
        fill(1_800);
        assertThat(users.updateMany(Filters.gte("email", 0), Updates.inc("email", 10_000))
                        .getModifiedCount())
                .isEqualTo(1_800);
        assertThat(users.deleteMany(Filters.lt("email", 11_200)).getDeletedCount())
                .isEqualTo(1_200);
        assertDuplicate(() -> users.updateMany(Filters.in("_id", 1_200, 1_215), Updates.set("email", 1)));
        users.updateMany(Filters.eq("k", 99), Updates.set("email", 1), new UpdateOptions().upsert(true));
        assertThat(shardsOf("{email: 1}")).containsExactly("shard2");
    }

    @Test
    void racingUpsertsOfOneValueCreateOneDocument() {
        create(EMAIL);
        IntStream.range(0, 3)
                .mapToObj(shard -> CompletableFuture.runAsync(
                        () -> {
                            for (int email = 0; email < 10; email++) {
                                users.updateOne(
                                        Filters.eq("email", email),
                                        Updates.combine(Updates.inc("n", 1), Updates.setOnInsert("k", 10 * shard)),
                                        new UpdateOptions().upsert(true));
                            }
                        },
                        Thread::startVirtualThread))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(users.find()).hasSize(10).allMatch(user -> user.getInteger("n") == 3);
    }

    @Test
    void aSnapshotReadsTheEntriesOfItsTime() {
        fill(30);
        create(EMAIL);
        try (ClientSession past = shared.client()
                        .startSession(
                                ClientSessionOptions.builder().snapshot(true).build());
                var stream = database.watch().cursor()) {
            assertThat(users.countDocuments(past)).isEqualTo(30);
            users.deleteOne(Filters.eq("email", 5));
            users.insertOne(user(50, 25, 5));
            assertThat(users.find(past, Filters.eq("email", 5))).containsExactly(user(5, 5, 5));
            assertThat(List.of(
                            stream.next().getOperationTypeString(),
                            stream.next().getOperationTypeString()))
                    .containsExactly("delete", "insert");
        }
    }

    @Test
    void mergeAndExpiryMaintainTheEntries() {
        fill(30);
        create(EMAIL + ", {key: {at: 1}, name: 'ttl', expireAfterSeconds: 0}");
        run("{insert: 'source', documents: [{_id: 60, k: 1, email: 60, at: {$date: 0}}]}");
        assertDuplicate(
                () -> run("{aggregate: 'source', pipeline: [{$set: {email: 15}}, {$merge: 'users'}], cursor: {}}"));
        run("{aggregate: 'source', pipeline: [{$merge: 'users'}], cursor: {}}");
        try (MongoClient shard = MongoClients.create(shared.cluster().shardConnectionString(0))) {
            new Admin(shard).run("{setParameter: 1, ttlMonitorSleepSecs: 1}");
            Awaiting.await(() -> users.countDocuments() == 30);
            new Admin(shard).run("{setParameter: 1, ttlMonitorSleepSecs: 60}");
        }
        users.insertOne(user(61, 25, 60));
    }

    @Test
    void nothingBypassesTheIndex() {
        fill(30);
        create(EMAIL);
        try (MongoClient shard = MongoClients.create(shared.cluster().shardConnectionString(0));
                ClientSession session = shard.startSession()) {
            MongoCollection<Document> direct =
                    shard.getDatabase(database.getName()).getCollection("users");
            assertThatThrownBy(() -> direct.dropIndex("email_1")).hasMessageContaining("through a router");
            direct.updateOne(Filters.eq("_id", 1), Updates.set("other", 1));
            assertThatThrownBy(() -> direct.deleteMany(new Document())).hasMessageContaining("through a router");
            session.startTransaction();
            assertThatThrownBy(() -> direct.insertOne(session, user(50, 1, 15)))
                    .hasMessageContaining("through a router");
        }
        String entries = entryCollections().getFirst().split("\\.", 2)[1];
        for (String command : List.of(
                "{drop: '#'}",
                "{findAndModify: '#', remove: true}",
                "{renameCollection: '@.#', to: '@.x'}",
                "{reshardCollection: '@.#', key: {d: 1}}",
                "{collMod: '#', validator: {x: 1}}")) {
            assertThatThrownBy(() -> run(command.replace("#", entries)), "%s", command)
                    .hasMessageMatching(".*(global index|only the server).*");
        }
    }

    @Test
    void idCanBeUniqueAcrossShardsAndEntriesStayInTheirZone() {
        run("{shardCollection: '@.users', key: {k: 1}, uniqueIds: false}");
        fill(30);
        admin.run("{addShardToZone: 'shard2', zone: 'globalEntries'}");
        create("{key: {_id: 1}, name: '_id_1', global: {zone: 'globalEntries'}}");
        assertThat(users.listIndexes().first()).containsEntry("global", new Document("zone", "globalEntries"));
        assertThat(admin.owners(entryCollections().getFirst())).containsExactly("shard2");
        assertDuplicate(() -> users.insertOne(user(15, 1, 1)));
        assertThat(shardsOf("{_id: 15}")).containsExactly("shard1");
        users.dropIndex("_id_");
        users.insertOne(user(15, 1, 1));
        admin.run("{removeShardFromZone: 'shard2', zone: 'globalEntries'}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"empty", "filled", "moved"})
    void shardCollectionConvertsUniqueIndexes(String kind) {
        users.drop();
        users.createIndex(new Document("email", 1), new IndexOptions().unique(true));
        users.createIndex(new Document("k", "hashed"));
        if (!kind.equals("empty")) {
            fill(30);
        }
        if (kind.equals("moved")) {
            run("{moveCollection: '@.users', toShard: 'shard1'}");
        }
        assertThatThrownBy(() -> run("{shardCollection: '@.users', key: {k: 'hashed'}}"))
                .hasMessageContaining("globalUniqueIndexes");
        run("{shardCollection: '@.users', key: {k: 'hashed'}, globalUniqueIndexes: true}");
        users.createIndex(new Document("email", 1), new IndexOptions().unique(true));
        users.insertOne(user(50, 1, 50));
        assertThat(run("{validate: 'users'}").getEmbedded(List.of("globalIndexes", "email_1", "entries"), Long.class))
                .isEqualTo(users.countDocuments());
    }

    @Test
    void theIndexSurvivesEveryChangeOfPlacement() {
        fill(30);
        create(EMAIL + ", {key: {k: 1, _id: 1}, name: 'refined'}");
        run("{moveChunk: '@.users', find: {k: 15}, to: 'shard2'}");
        assertThat(shardsOf("{email: 15}")).containsExactly("shard2");
        int email = 20;
        for (String change : List.of(
                "{refineCollectionShardKey: '@.users', key: {k: 1, _id: 1}}",
                "{reshardCollection: '@.users', key: {_id: 'hashed'}, numInitialChunks: 3, reversible: true}",
                "{revertReshardCollection: '@.users'}")) {
            run(change);
            users.createIndex(new Document("email", 1), new IndexOptions().unique(true));
            assertDuplicate(() -> users.insertOne(user(50, 1, 15)));
            assertThat(users.deleteOne(Filters.eq("email", email)).getDeletedCount())
                    .isOne();
            users.insertOne(user(100 + email, 1, email++));
        }
        run("{renameCollection: '@.users', to: '@.people'}");
        users = database.getCollection("people");
        Awaiting.await(() -> shardsOf("{email: 15}").equals(List.of("shard2")));
        assertDuplicate(() -> users.insertOne(user(50, 1, 15)));
    }
}
