package io.ostraka.sharding.ddl;

import static io.ostraka.sharding.ddl.MortalCluster.A;
import static io.ostraka.sharding.ddl.MortalCluster.B;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionChanges;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.ShardingOption;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Each change is killed at each of its points (before and after every commit and every command to a shard), and once
 * more at each point of what the next leader does. What comes out is what an undisturbed run gives, or nothing at all.
 */
@Tag("scaled")
class KilledLeaderTest {
    private static final int LIVES_ON = 1_000;

    /** The default suite kills the second primary at a sample of its points. */
    private static final int SECOND_KILL_STRIDE = Boolean.getBoolean("ostraka.long") ? 1 : 5;

    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{k: 'hashed'}"));
    private static final Namespace OLD = new Namespace("db", "old");
    private static final Namespace NEW = new Namespace("db", "new");
    private static final UUID OLD_ID = new UUID(1, 1);
    private static final UUID NEW_ID = new UUID(2, 7);
    private static final Namespace WHOLE = new Namespace("db", "whole");
    private static final UUID WHOLE_ID = new UUID(2, 2);

    private enum Change {
        SHARD(() -> shard(NEW)),
        STOPPED_SHARD(() -> shard(NEW)),
        RESHARD(KilledLeaderTest::reshard),
        STOPPED_RESHARD(KilledLeaderTest::reshard),
        REFINE(KilledLeaderTest::refine),
        STOPPED_REFINE(KilledLeaderTest::refine),
        CREATE_INDEXES(() ->
                indexes("{createIndexes: 'old', indexes: [{key: {x: 1}, name: 'x_1'}, {key: {y: 1}, name: 'y_1'}]}")),
        STOPPED_CREATE_INDEXES(CREATE_INDEXES.make),
        DROP_INDEXES(() -> indexes("{dropIndexes: 'old', index: '*'}")),
        UNTRACK(() -> new UntrackCollection(WHOLE, WHOLE_ID, A)),
        DROP(() -> new DropCollection(OLD, OLD_ID, List.of(A, B))),
        RENAME(() -> new RenameCollection(OLD, NEW, OLD_ID, List.of(A, B), Optional.empty(), Optional.empty())),
        REPLACING_RENAME(
                () -> new RenameCollection(OLD, NEW, OLD_ID, List.of(A, B), Optional.empty(), Optional.of(NEW_ID))),
        CAREFUL_RENAME(() -> rename(OLD, NEW)),
        DROP_DATABASE(() -> new DropDatabase("db", List.of(A, B)));

        private final Supplier<Coordinator> make;

        Change(Supplier<Coordinator> make) {
            this.make = make;
        }
    }

    private static ChangeCollection indexes(String command) {
        return new ChangeCollection(
                new ChangeCollection.Request(OLD, OLD_ID, GENERATION, KEY, true, BsonDocument.parse(command)));
    }

    private static RefineShardKey refine() {
        return new RefineShardKey(new RefineShardKey.Request(
                OLD,
                OLD_ID,
                ShardKey.parse(BsonDocument.parse("{k: 'hashed', z: 1}")),
                new Generation(new ObjectId("670000000000000000000000"), new BsonTimestamp(9, 9)),
                List.of(A, B),
                false,
                true));
    }

    private static RenameCollection rename(Namespace from, Namespace to) {
        return new RenameCollection(
                from,
                to,
                OLD_ID,
                List.of(A, B),
                Optional.of(new RenameCollection.Reservation(A, new UUID(3, 3), KEY.pattern())),
                Optional.empty());
    }

    private static final Generation GENERATION =
            new Generation(new ObjectId("640000000000000000000000"), new BsonTimestamp(8, 8));

    static ReshardCollection reshard() {
        ShardKey key = ShardKey.parse(BsonDocument.parse("{other: 1}"));
        BsonDocument middle = BsonDocument.parse("{other: 5}");
        ReshardPlan plan = new ReshardPlan(
                new UUID(4, 4),
                OLD,
                OLD_ID,
                GENERATION,
                key,
                new UUID(5, 5),
                new Generation(new ObjectId("660000000000000000000000"), new BsonTimestamp(9, 9)),
                List.of(
                        new ReshardPlan.Part(key.bounds().min(), middle, A),
                        new ReshardPlan.Part(middle, key.bounds().max(), B)),
                List.of(),
                true,
                0,
                ReshardPlan.Purpose.RESHARD,
                false,
                Optional.empty());
        return new ReshardCollection(new BsonDocument("key", key.pattern()), plan, List.of(A, B));
    }

    private static ShardCollection shard(Namespace namespace) {
        return new ShardCollection(new ShardCollection.Request(
                namespace,
                KEY,
                Set.of(
                        ShardingOption.IMPLICITLY_CREATE_INDEX,
                        ShardingOption.ENFORCE_UNIQUENESS_CHECK,
                        ShardingOption.SIMPLE_COLLATION),
                List.of(A, B),
                4,
                List.of(),
                new ObjectId("650000000000000000000000"),
                new BsonTimestamp(9, 9),
                0));
    }

    /** Two shards, database {@code db} on a, {@code db.old} tracked on both. */
    private static MortalCluster cluster(Change change) {
        MortalCluster cluster = new MortalCluster();
        ClusterCatalog catalog = cluster.new Leader(LIVES_ON).catalog;
        for (var shard : List.of(A, B)) {
            ShardRow row = ShardRow.create(shard, shard.name(), List.of("localhost:1"), cluster.store.tick());
            cluster.store.commit(List.of(new CatalogStore.Change.Put("shards", row.document())));
            cluster.collections.put(shard.name() + "/" + OLD, OLD_ID);
        }
        assertThat(catalog.createDatabase("db", Optional.of(A)).primary()).isEqualTo(A);
        CollectionRow row = CollectionRow.create(OLD, OLD_ID, KEY, false, GENERATION, 0);
        BsonDocument middle = BsonDocument.parse("{k: {$numberLong: '0'}}");
        new CollectionChanges(catalog)
                .track(
                        row,
                        List.of(
                                chunk(cluster, 1, KEY.bounds().min(), middle, A),
                                chunk(cluster, 2, middle, KEY.bounds().max(), B)),
                        new BsonDocument());
        if (change == Change.UNTRACK) {
            ShardKey key = ShardKey.parse(BsonDocument.parse("{_id: 1}"));
            new CollectionChanges(catalog)
                    .track(
                            CollectionRow.create(WHOLE, WHOLE_ID, key, false, GENERATION, 0)
                                    .unsplittable(),
                            List.of(ChunkRow.first(
                                    new ObjectId("640000000000000000000009"),
                                    WHOLE_ID,
                                    key,
                                    key.bounds().min(),
                                    key.bounds().max(),
                                    A,
                                    1L << 32,
                                    cluster.store.tick())),
                            new BsonDocument());
        }
        for (var shard : List.of(A, B)) {
            cluster.indexes.put(shard.name() + "/" + OLD, new TreeSet<>(List.of("k_1", "y_1")));
        }
        cluster.indexes.get("b/" + OLD).remove("y_1");
        if (change == Change.REPLACING_RENAME) {
            new CollectionChanges(catalog)
                    .track(
                            CollectionRow.create(NEW, NEW_ID, KEY, false, GENERATION, 0),
                            List.of(ChunkRow.first(
                                    new ObjectId("640000000000000000000009"),
                                    NEW_ID,
                                    KEY,
                                    KEY.bounds().min(),
                                    KEY.bounds().max(),
                                    A,
                                    1L << 32,
                                    cluster.store.tick())),
                            new BsonDocument());
            cluster.collections.put(A.name() + "/" + NEW, NEW_ID);
        }
        if (change == Change.STOPPED_SHARD) {
            cluster.refused = Optional.of("_shardsvrCreateCollection");
        }
        if (change == Change.STOPPED_CREATE_INDEXES) {
            cluster.refused = Optional.of("duplicate");
        }
        if (change == Change.STOPPED_REFINE) {
            cluster.refused = Optional.of("_shardsvrCheckKeyIndex");
        }
        if (change == Change.STOPPED_RESHARD) {
            cluster.refused = Optional.of("_shardsvrReshardDrain");
        }
        return cluster;
    }

    private static ChunkRow chunk(
            MortalCluster cluster, int number, BsonDocument min, BsonDocument max, ShardId shard) {
        return ChunkRow.first(
                new ObjectId("64000000000000000000000" + number),
                OLD_ID,
                KEY,
                min,
                max,
                shard,
                (1L << 32) + number,
                cluster.store.tick());
    }

    private static Operation client() {
        return Operation.ofProcess("test", "admin", Deadline.in(Clock.SYSTEM, 10_000));
    }

    private static void run(MortalCluster.Leader leader, Change change) {
        try {
            assertThat(leader.driver.run(change.make.get(), client())).isNotNull();
        } catch (CommandException refusal) {
            assertThat(change.name()).startsWith("STOPPED");
        } catch (RuntimeException killed) {
            assertThat(leader.isDead()).isTrue();
        }
    }

    /** All that can be seen from outside. */
    private record Outcome(
            List<String> tracked,
            boolean database,
            int chunks,
            List<String> collections,
            String indexes,
            List<String> log) {
        static Outcome of(MortalCluster cluster) {
            ClusterCatalog catalog = cluster.new Leader(LIVES_ON).catalog;
            return new Outcome(
                    catalog.collections(Optional.empty()).stream()
                            .map(row -> row.namespace() + " " + row.uuid())
                            .toList(),
                    catalog.database("db").isPresent(),
                    cluster.store.find("chunks", new BsonDocument()).size(),
                    cluster.collections.entrySet().stream()
                            .map(Object::toString)
                            .toList(),
                    cluster.indexes.toString(),
                    cluster.log());
        }
    }

    @ParameterizedTest
    @EnumSource(Change.class)
    void aBusyCatalogLeavesNoOperationUnfinished(Change change) {
        MortalCluster undisturbed = cluster(change);
        run(undisturbed.new Leader(LIVES_ON), change);
        MortalCluster cluster;
        int commits = 0;
        do {
            cluster = cluster(change);
            cluster.commitsUntilBusy = commits++;
            MortalCluster.Leader leader = cluster.new Leader(LIVES_ON);
            Throwable failure = catchThrowable(() -> leader.driver.run(change.make.get(), client()));
            assertThat(cluster.blocked).isEmpty();
            assertThat(cluster.store.find(ClusterCatalog.COORDINATORS, new BsonDocument()))
                    .isEmpty();
            if (failure == null) {
                assertThat(Outcome.of(cluster)).isEqualTo(Outcome.of(undisturbed));
            }
        } while (cluster.commitsUntilBusy < 0);
    }

    @ParameterizedTest
    @EnumSource
    void comesToItsEndWhereverItsLeadersAreKilled(Change change) {
        Outcome before = Outcome.of(cluster(change));
        MortalCluster undisturbed = cluster(change);
        run(undisturbed.new Leader(LIVES_ON), change);
        Outcome after = Outcome.of(undisturbed);
        if (change != Change.STOPPED_REFINE && change != Change.STOPPED_CREATE_INDEXES) {
            assertThat(after).isNotEqualTo(before);
        }
        int killed = 0;
        for (int first = 0; ; first++) {
            boolean reached = false;
            for (int second = first % SECOND_KILL_STRIDE; ; second += SECOND_KILL_STRIDE) {
                MortalCluster cluster = cluster(change);
                MortalCluster.Leader one = cluster.new Leader(first);
                run(one, change);
                reached = one.isDead();
                boolean stored = !cluster.store
                        .find(ClusterCatalog.COORDINATORS, new BsonDocument())
                        .isEmpty();
                MortalCluster.Leader two = cluster.new Leader(second);
                two.driver.resume();
                cluster.new Leader(LIVES_ON).driver.resume();
                Outcome outcome = Outcome.of(cluster);
                if (first == 0) {
                    assertThat(stored).isFalse();
                    assertThat(outcome).isEqualTo(before);
                } else {
                    assertThat(outcome)
                            .as("killed at %d, then at %d", first, second)
                            .isEqualTo(after);
                }
                assertThat(cluster.blocked)
                        .as("killed at %d, then at %d", first, second)
                        .isEmpty();
                assertThat(cluster.store.find(ClusterCatalog.COORDINATORS, new BsonDocument()))
                        .isEmpty();
                killed++;
                if (!two.isDead()) {
                    break;
                }
            }
            if (!reached) {
                break;
            }
        }
        assertThat(killed).as("points at which it can be killed").isGreaterThan(20 / SECOND_KILL_STRIDE);
    }

    /** Stores a coordinator in the state in which release 0.3.0 waited for migrations. */
    private static void storeAsEarlierRelease(MortalCluster cluster, Change change, String state) {
        BsonDocument stored = change.make.get().toBson().append("state", new BsonString(state));
        cluster.store.commit(List.of(new CatalogStore.Change.Put(ClusterCatalog.COORDINATORS, stored)));
    }

    @ParameterizedTest
    @CsvSource({
        "RESHARD, SETTLE",
        "REFINE, SETTLE",
        "CREATE_INDEXES, SETTLE",
        "UNTRACK, SETTLE",
        "DROP, SETTLE",
        "RENAME, SETTLE",
        "CAREFUL_RENAME, SETTLE",
        "REPLACING_RENAME, CLEAR"
    })
    void resumesFromTheStatesOfAnEarlierRelease(Change change, String state) {
        MortalCluster undisturbed = cluster(change);
        run(undisturbed.new Leader(LIVES_ON), change);
        MortalCluster cluster = cluster(change);
        storeAsEarlierRelease(cluster, change, state);
        cluster.new Leader(LIVES_ON).driver.resume();
        assertThat(Outcome.of(cluster)).isEqualTo(Outcome.of(undisturbed));
    }

    @Test
    void aStoredIndexChangeResumesBeforeAReshardingThatHasNotBegun() {
        MortalCluster cluster = cluster(Change.RESHARD);
        storeAsEarlierRelease(cluster, Change.RESHARD, "BEGIN");
        storeAsEarlierRelease(cluster, Change.CREATE_INDEXES, "LOOK");
        cluster.new Leader(LIVES_ON).driver.resume();
        assertThat(cluster.indexes.values()).allMatch(names -> names.contains("x_1"));
        assertThat(cluster.log()).contains("reshardCollection.end");
    }

    @ParameterizedTest
    @EnumSource
    void holdsItsLocksForAsLongAsItIsStored(Change change) {
        for (int point = 0; point < LIVES_ON; point++) {
            MortalCluster cluster = cluster(change);
            MortalCluster.Leader leader = cluster.new Leader(point);
            run(leader, change);
            Coordinator coordinator = change.make.get();
            LockRequest locks = coordinator.locks();
            assertThat(leader.catalog.locks().isBlocked(locks)).isEqualTo(leader.driver.isUnfinished(coordinator.id()));
            if (!leader.isDead()) {
                return;
            }
        }
    }

    @Test
    void aStoppedShardCollectionLeavesNothingTracked() {
        MortalCluster cluster = cluster(Change.STOPPED_SHARD);
        run(cluster.new Leader(LIVES_ON), Change.STOPPED_SHARD);
        assertThat(Outcome.of(cluster).tracked()).containsExactly(OLD + " " + OLD_ID);
        assertThat(cluster.blocked).isEmpty();
    }

    @Test
    void aCopyInWhichADocumentDiffersIsNotTaken() {
        MortalCluster cluster = cluster(Change.RESHARD);
        cluster.arrived = new DocumentSum(1, 9, 8);
        CoordinatorDriver driver = cluster.new Leader(LIVES_ON).driver;
        assertThatThrownBy(() -> driver.run(reshard(), client()))
                .isInstanceOfSatisfying(
                        CommandException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.OPERATION_FAILED));
        assertThat(Outcome.of(cluster).tracked()).containsExactly(OLD + " " + OLD_ID);
        assertThat(cluster.blocked).isEmpty();
    }

    @Test
    void aRenameOntoATrackedCollectionOrOfNoneIsRefusedByTheCatalog() {
        MortalCluster cluster = cluster(Change.RENAME);
        CoordinatorDriver driver = cluster.new Leader(LIVES_ON).driver;
        assertThat(driver.run(shard(NEW), client())).isNotNull();
        Outcome before = Outcome.of(cluster);
        assertThatThrownBy(() -> driver.run(Change.RENAME.make.get(), client()))
                .isInstanceOfSatisfying(
                        CommandException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.NAMESPACE_EXISTS));
        assertThatThrownBy(() -> driver.run(rename(new Namespace("db", "none"), new Namespace("db", "x")), client()))
                .isInstanceOfSatisfying(
                        CommandException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.NAMESPACE_NOT_FOUND));
        assertThat(Outcome.of(cluster)).isEqualTo(before);
        assertThat(cluster.blocked).isEmpty();
    }

    @Test
    void aRenameThatMayNotDropIsRefusedByWhatIsNotTracked() {
        MortalCluster cluster = cluster(Change.CAREFUL_RENAME);
        // Made after the config servers have looked, and before the change begins.
        cluster.collections.put(A.name() + "/" + NEW, new UUID(4, 4));
        Outcome before = Outcome.of(cluster);
        CoordinatorDriver driver = cluster.new Leader(LIVES_ON).driver;
        assertThatThrownBy(() -> driver.run(Change.CAREFUL_RENAME.make.get(), client()))
                .isInstanceOfSatisfying(
                        CommandException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.NAMESPACE_EXISTS));
        assertThat(Outcome.of(cluster)).isEqualTo(before);
    }

    @Test
    void aDatabaseDroppedInBetweenIsMadeAgainWithTheCollection() {
        MortalCluster cluster = cluster(Change.DROP_DATABASE);
        CoordinatorDriver driver = cluster.new Leader(LIVES_ON).driver;
        // Both were asked for before either began: the second finds the database gone.
        ShardCollection late = shard(NEW);
        assertThat(driver.run(Change.DROP_DATABASE.make.get(), client())).isNotNull();
        assertThat(Outcome.of(cluster).tracked())
                .as("collections of the database too")
                .isEmpty();
        assertThat(driver.run(late, client())).isNotNull();
        Outcome outcome = Outcome.of(cluster);
        assertThat(outcome.database()).isTrue();
        assertThat(outcome.tracked()).containsExactly(NEW + " " + MortalCluster.MADE);
    }

    @Test
    void dropDatabaseContinuesAfterALockTimeout() {
        Coordinator drop = new DropDatabaseSequence("db");
        List<Effect> steps = drop.on(new Event.Started());
        String step = steps.getFirst().step();
        assertThat(drop.on(new Event.Refused(step, ErrorCode.LOCK_TIMEOUT.because("busy"))))
                .isEqualTo(steps);
        assertThat(drop.on(new Event.Committed(step))).isEmpty();
        assertThat(drop.result()).containsKey("dropped");
    }

    /** Who waits is told what is in the way; what was begun is done as soon as it can be. */
    @Test
    void aStepThatIsRefusedForLongIsToldAndGoesOn() {
        MortalCluster cluster = cluster(Change.DROP);
        cluster.refused = Optional.of("_shardsvrDropCollection");
        cluster.refusals = 20;
        MortalCluster.Leader leader = cluster.new Leader(LIVES_ON);
        assertThatThrownBy(() -> leader.driver.run(Change.DROP.make.get(), client()))
                .isInstanceOf(CommandException.class)
                .hasMessageContaining("no. The DDL operation has started")
                .extracting(error -> ((CommandException) error).code())
                .isEqualTo(ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS);
        assertThat(cluster.refusals).isNegative();
        assertThat(cluster.collections).isEmpty();
        assertThat(cluster.store.find(ClusterCatalog.COORDINATORS, new BsonDocument()))
                .isEmpty();
    }
}
