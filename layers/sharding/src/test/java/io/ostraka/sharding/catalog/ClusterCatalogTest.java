package io.ostraka.sharding.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.sharding.catalog.MovePlan.Decision;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.lock.LockTable;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ClusterCatalogTest {
    private static final Namespace THINGS = new Namespace("test", "things");
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{k: 1}"));
    private static final ShardId A = new ShardId("a");
    private static final ShardId B = new ShardId("b");

    private final MemoryStore store = new MemoryStore();
    private final Ids ids = new Ids(Clock.SYSTEM, new Random(7));
    private final ClusterCatalog catalog = catalog();
    private final CollectionChanges changes = new CollectionChanges(catalog);
    private final ChunkSplits splits = new ChunkSplits(catalog);
    private final MovePlans plans = new MovePlans(catalog);

    private ClusterCatalog catalog() {
        return new ClusterCatalog(store, new Changelog("localhost:27019", Clock.SYSTEM, ids), Clock.SYSTEM, ids);
    }

    @BeforeEach
    void shardOneCollection() {
        for (ShardId shard : List.of(A, B)) {
            ShardRow row = ShardRow.create(shard, shard.name(), List.of("localhost:1"), store.tick());
            store.commit(List.of(new CatalogStore.Change.Put("shards", row.document())));
        }
        Generation generation = new Generation(ids.objectId(), store.tick());
        CollectionRow row = CollectionRow.create(THINGS, new UUID(1, 1), KEY, false, generation, 0);
        ChunkRow chunk = ChunkRow.first(
                ids.objectId(),
                row.uuid(),
                KEY,
                KEY.bounds().min(),
                KEY.bounds().max(),
                A,
                1L << 32,
                store.tick());
        changes.track(row, List.of(chunk), new BsonDocument());
    }

    private static BsonDocument at(int value) {
        return BsonDocument.parse("{k: " + value + "}");
    }

    private RoutingTable table() {
        return catalog.table(THINGS).orElseThrow();
    }

    @Test
    void aSplitRaisesOnlyMinorsAndCanBeAskedTwice() {
        PlacementVersion before = table().versionOf(A);
        assertThat(splits.split(THINGS, Optional.empty(), List.of(at(5), at(9))))
                .hasSize(3);
        assertThat(splits.split(THINGS, Optional.empty(), List.of(at(5)))).hasSize(1);
        assertThat(table().size()).isEqualTo(3);
        assertThat(table().versionOf(A).agreesWith(before)).isTrue();
        assertThat(table().versionOf(A).isNewerThan(before)).isTrue();
        assertThatThrownBy(() -> splits.split(THINGS, Optional.empty(), List.of(at(8), at(7))))
                .isInstanceOf(CommandException.class);
    }

    private CollectionRow track(Namespace namespace, UUID uuid) {
        CollectionRow row =
                CollectionRow.create(namespace, uuid, KEY, false, new Generation(ids.objectId(), store.tick()), 0);
        ChunkRow chunk = ChunkRow.first(
                ids.objectId(), uuid, KEY, KEY.bounds().min(), KEY.bounds().max(), A, 1L << 32, store.tick());
        changes.track(row, List.of(chunk), new BsonDocument());
        return row;
    }

    private void splitInto(int chunks) {
        splits.split(
                THINGS,
                Optional.empty(),
                IntStream.range(1, chunks).mapToObj(ClusterCatalogTest::at).toList());
    }

    private int storedChunks() {
        return store.raw(ClusterCatalog.CHUNKS, new BsonDocument()).size();
    }

    @Test
    void theNextPrimaryDeletesTheManyChunksOfADroppedCollection() {
        track(new Namespace("test", "other"), new UUID(2, 2));
        splitInto(2_500);

        changes.drop(THINGS, new UUID(1, 1));
        assertThat(catalog().table(THINGS)).isEmpty();
        assertThat(storedChunks()).isEqualTo(2_501);

        catalog().chunkDeletions().round(Operation.ofProcess("test", "admin", Deadline.never(Clock.SYSTEM)));
        assertThat(storedChunks()).isEqualTo(1);
        assertThat(store.raw(ChunkDeletions.PENDING, new BsonDocument())).isEmpty();
    }

    @Test
    void aCollectionWithADroppedUuidNeitherGetsNorLosesChunks() {
        splitInto(1_500);
        changes.drop(THINGS, new UUID(1, 1));

        track(THINGS, new UUID(1, 1));
        catalog.chunkDeletions().round(Operation.ofProcess("test", "admin", Deadline.never(Clock.SYSTEM)));

        assertThat(catalog().table(THINGS).orElseThrow().size()).isEqualTo(1);
    }

    @Test
    void aNewPrimaryScansTheChunksOnceAndSurvivesADamagedCollection() {
        List<CollectionRow> rows = IntStream.range(0, 10)
                .mapToObj(i -> track(new Namespace("test", "c" + i), new UUID(2, i)))
                .toList();
        store.commit(List.of(new CatalogStore.Change.Delete(
                ClusterCatalog.CHUNKS,
                new BsonObjectId(catalog.chunks(THINGS).getFirst().id()))));
        int before = store.scans(ClusterCatalog.CHUNKS);

        ClusterCatalog next = catalog();
        rows.forEach(row -> assertThat(next.table(row.namespace())).isPresent());

        assertThat(store.scans(ClusterCatalog.CHUNKS)).isEqualTo(before + 1);
        assertThatThrownBy(() -> next.table(THINGS)).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void aRefinementOfManyChunksIsCompleteAtItsCommitAndResumesItsRewrite() {
        splitInto(2_500);
        ShardKey longer = ShardKey.parse(BsonDocument.parse("{k: 1, j: 1}"));
        Generation generation = new Generation(ids.objectId(), store.tick());
        store.failAfterCommits(2);

        assertThatThrownBy(() -> changes.refine(THINGS, new UUID(1, 1), longer, generation))
                .hasMessageContaining("stepped down");
        ClusterCatalog next = catalog();
        assertThat(next.table(THINGS).orElseThrow().chunks()).isEqualTo(table().chunks());
        assertThat(table().key()).isEqualTo(longer);

        new CollectionChanges(next).refine(THINGS, new UUID(1, 1), longer, generation);
        assertThat(store.find(ClusterCatalog.CHUNKS, new BsonDocument()))
                .hasSize(2_500)
                .allMatch(chunk -> chunk.getDocument("min").size() == 2
                        && chunk.getDocument("max").size() == 2);
    }

    @Test
    void mergingAllChunksDividesALongRun() {
        splitInto(ChunkSplits.MAX_POINTS);
        splits.split(THINGS, Optional.empty(), List.of(at(10_000), at(10_001)));

        assertThat(new ChunkMerges(catalog, splits).mergeAll(THINGS, A, Long.MAX_VALUE, List.of()))
                .isEqualTo(ChunkSplits.MAX_POINTS + 1);
        assertThat(catalog().table(THINGS).orElseThrow().size()).isEqualTo(1);
    }

    @Test
    void aMoveChangesDonorAndRecipientAndIsDecidedOnce() {
        splits.split(THINGS, Optional.empty(), List.of(at(5)));
        MovePlan plan = plans.open(THINGS, at(5), KEY.bounds().max(), B, false).orElseThrow();
        assertThatThrownBy(() -> plans.open(THINGS, KEY.bounds().min(), at(5), B, false))
                .isInstanceOfSatisfying(
                        CommandException.class,
                        e -> assertThat(e.code().number()).isEqualTo(117));
        PlacementVersion donorBefore = table().versionOf(A);
        assertThat(plans.commit(plan.id(), new BsonDocument())).isEqualTo(Decision.COMMITTED);
        assertThat(plans.abortIfOpen(plan.id(), "late")).isEqualTo(Decision.COMMITTED);
        assertThat(table().ownerOf(KEY.before(List.of(new org.bson.BsonInt32(7)))))
                .isEqualTo(B);
        assertThat(table().versionOf(A).agreesWith(donorBefore)).isFalse();
        assertThat(table().versionOf(A).major()).isEqualTo(table().versionOf(B).major());
        plans.finish(plan.id(), new BsonDocument());
        assertThat(plans.all()).isEmpty();
    }

    @Test
    void concurrentMigrationsShareShardsButNotRanges() {
        MovePlan first = plans.openConcurrent(THINGS, at(1), at(3), B, false).orElseThrow();
        MovePlan second = plans.openConcurrent(THINGS, at(3), at(5), B, false).orElseThrow();
        assertThatThrownBy(() -> plans.openConcurrent(THINGS, at(4), at(6), B, false))
                .hasMessageContaining("another operation");
        assertThatThrownBy(() -> plans.open(THINGS, at(7), at(8), B, false)).hasMessageContaining("another operation");
        for (MovePlan plan : List.of(second, first)) {
            PlacementVersion before = table().versionOf(A);
            assertThat(plans.commit(plan.id(), new BsonDocument())).isEqualTo(Decision.COMMITTED);
            assertThat(table().versionOf(A).agreesWith(before)).isFalse();
        }
        assertThat(table().chunksOf(B)).isEqualTo(2);
    }

    @Test
    void anAbortedPlanNeverCommits() {
        MovePlan plan = plans.open(THINGS, KEY.bounds().min(), KEY.bounds().max(), B, false)
                .orElseThrow();
        assertThat(plans.abortIfOpen(plan.id(), "test")).isEqualTo(Decision.ABORTED);
        assertThat(plans.commit(plan.id(), new BsonDocument())).isEqualTo(Decision.ABORTED);
        assertThat(table().shards()).containsExactly(A);
    }

    @Test
    void aPartOfAChunkCanMove() {
        MovePlan plan = plans.open(THINGS, at(3), at(8), B, false).orElseThrow();
        assertThat(plans.commit(plan.id(), new BsonDocument())).isEqualTo(Decision.COMMITTED);
        assertThat(table().size()).isEqualTo(3);
        assertThat(table().chunksOf(B)).isEqualTo(1);
    }

    static LongStream seeds() {
        return LongStream.range(0, 30);
    }

    /** Whatever was split, moved and merged: a new leader reads the same table, and refreshes tell the whole of it. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void storeMemoryAndRefreshesAgree(long seed) {
        Random random = new Random(seed);
        RoutingTable router = table();
        for (int step = 0; step < 60; step++) {
            List<ChunkRow> rows = catalog.chunks(THINGS);
            ChunkRow row = rows.get(random.nextInt(rows.size()));
            switch (random.nextInt(3)) {
                case 0 -> splits.split(THINGS, Optional.empty(), List.of(at(random.nextInt(1000))));
                case 1 -> {
                    ShardId to = row.shard().equals(A) ? B : A;
                    MovePlan plan =
                            plans.open(THINGS, row.min(), row.max(), to, false).orElseThrow();
                    plans.commit(plan.id(), new BsonDocument());
                    plans.finish(plan.id(), new BsonDocument());
                }
                default -> {
                    int next = rows.indexOf(row) + 1;
                    if (next < rows.size() && rows.get(next).shard().equals(row.shard())) {
                        splits.merge(THINGS, row.min(), rows.get(next).max());
                    }
                }
            }
            if (random.nextInt(3) == 0) {
                List<Chunk> changed = table().changedSince(router.highest().asLong());
                router = router.with(changed);
                assertThat(router.chunks()).isEqualTo(table().chunks());
                assertThat(router.versionOf(A)).isEqualTo(table().versionOf(A));
                assertThat(router.versionOf(B)).isEqualTo(table().versionOf(B));
            }
        }
        assertThat(catalog().table(THINGS).orElseThrow().chunks()).isEqualTo(table().chunks());
    }

    @Test
    void droppingForgetsRowsAndChunks() {
        changes.drop(THINGS, new UUID(1, 1));
        changes.drop(THINGS, new UUID(1, 1));
        assertThat(catalog.table(THINGS)).isEmpty();
        assertThat(store.find("chunks", new BsonDocument())).isEmpty();
    }

    @Test
    void aNewPrimaryRestoresTheLocksOfMigrationsAndGlobalIndexBuilds() {
        MovePlan plan = plans.open(THINGS, at(3), at(8), B, false).orElseThrow();
        ClusterCatalog next =
                new ClusterCatalog(store, new Changelog("localhost:1", Clock.SYSTEM, ids), Clock.SYSTEM, ids);
        LockTable locks = next.locks();
        MovePlans resumed = new MovePlans(next);
        assertThat(resumed.restoreLocks()).containsExactly(plan);
        assertThat(locks.isBlocked(LockRequest.drop(THINGS))).isTrue();
        assertThat(locks.countUsing(B)).isOne();
        resumed.abortIfOpen(plan.id(), "test");
        List.of(resumed, plans).forEach(each -> each.finish(plan.id(), new BsonDocument()));
        assertThat(locks.isBlocked(LockRequest.drop(THINGS))).isFalse();

        StoredGlobalIndex index = StoredGlobalIndex.create(
                THINGS,
                "1",
                BsonDocument.parse("{key: {u: 1}, name: 'u'}"),
                StoredGlobalIndex.State.BUILDING,
                Optional.empty());
        new GlobalIndexCatalog(catalog).update(THINGS, _ -> List.of(index));
        GlobalIndexCatalog indexes = new GlobalIndexCatalog(next);
        indexes.restoreLocks();
        LockRequest migration = LockRequest.migration(THINGS, A, B);
        assertThat(List.of(catalog.locks(), locks)).allMatch(table -> table.isBlocked(migration));
        indexes.update(THINGS, index, current -> current.in(StoredGlobalIndex.State.READY));
        assertThat(locks.isBlocked(migration)).isFalse();
        changes.drop(THINGS, new UUID(1, 1));
        assertThat(catalog.locks().isBlocked(migration)).isFalse();
    }

    /** Whoever leads the old primary asks for it, so that it must be written down, and end with the move. */
    @Test
    void aDatabaseIsClosedUntilItHasMoved() {
        DatabaseRow open = catalog.createDatabase("test", Optional.of(A));
        changes.close("test", true);
        DatabaseRow closed = catalog.database("test").orElseThrow();
        assertThat(closed).isEqualTo(open.closed(true));
        assertThat(closed.version()).isEqualTo(open.version());
        DatabaseRow unused = changes.movePrimary("test", B, Map.of());
        assertThat(catalog.database("test").orElseThrow().closed()).isFalse();
        changes.close("test", true);
        changes.close("test", false);
        assertThat(catalog.database("test").orElseThrow().toBson()).doesNotContainKey("closed");
    }

    @Test
    void drainingWaitsForADatabaseThatIsBeingCreated() {
        CompletableFuture<Optional<DatabaseRow>> seen = new CompletableFuture<>();
        Optional<DatabaseRow> created = catalog.createDatabaseIf("late", Optional.of(B), () -> {
            Thread drainer = Thread.ofPlatform()
                    .start(() -> catalog.betweenDatabaseCreations(() -> seen.complete(catalog.database("late"))));
            while (drainer.isAlive() && drainer.getState() != Thread.State.WAITING) {
                Thread.onSpinWait();
            }
            return true;
        });
        assertThat(seen.join()).isPresent().isEqualTo(created);
    }

    @Test
    void aLockIsRemovedAfterItsLastUse() {
        NamespaceLocks locks = new NamespaceLocks();
        List<Integer> sizes = locks.with("a", () -> List.of(locks.with("a", locks::size), locks.size()));
        assertThat(sizes).containsExactly(1, 1);
        assertThat(locks.size()).isZero();
    }

    @Test
    void aRefinementMustExtendTheKeyThatItFindsAtItsCommit() {
        Consumer<String> refine = key -> changes.refine(
                THINGS,
                new UUID(1, 1),
                ShardKey.parse(BsonDocument.parse(key)),
                new Generation(ids.objectId(), store.tick()));
        refine.accept("{k: 1, a: 1}");
        assertThatThrownBy(() -> refine.accept("{k: 1, b: 1}")).hasMessageContaining("during the operation");
    }

    @Test
    void noMigrationStartsToAShardThatIsBeingRemoved() {
        Supplier<Optional<MovePlan>> open = () -> plans.open(THINGS, at(3), at(8), B, false);
        try (var _ = catalog.locks().tryAcquire(LockRequest.shardRemoval(B)).orElseThrow()) {
            assertThatThrownBy(open::get).hasMessageContaining("another operation");
        }
        assertThat(open.get()).isPresent();
    }

    private List<Integer> storedHistoryLengths() {
        return store.find(ClusterCatalog.CHUNKS, new BsonDocument()).stream()
                .map(chunk -> chunk.getArray("history").size())
                .toList();
    }

    @Test
    void aChunkListsOnlyItsCurrentOwner() {
        for (int i = 0; i < 6; i++) {
            MovePlan plan = plans.open(THINGS, at(i), KEY.bounds().max(), i % 2 == 0 ? B : A, false)
                    .orElseThrow();
            assertThat(plans.commit(plan.id(), new BsonDocument())).isEqualTo(Decision.COMMITTED);
            plans.finish(plan.id(), new BsonDocument());
        }
        assertThat(store.find(ClusterCatalog.CHUNKS, new BsonDocument()))
                .hasSize(7)
                .allSatisfy(chunk -> assertThat(chunk.getArray("history"))
                        .containsExactly(new BsonDocument("validAfter", chunk.get("onCurrentShardSince"))
                                .append("shard", chunk.get("shard"))));
    }

    @Test
    void longHistoriesOfAnEarlierReleaseAreShortenedInBatches() {
        var _ = splits.split(
                THINGS,
                Optional.empty(),
                IntStream.range(0, 39).mapToObj(ClusterCatalogTest::at).toList());
        List<BsonDocument> before = store.find(ClusterCatalog.CHUNKS, new BsonDocument());
        for (BsonDocument chunk : store.find(ClusterCatalog.CHUNKS, new BsonDocument())) {
            chunk.getArray("history")
                    .addAll(Collections.nCopies(500, BsonDocument.parse("{validAfter: Timestamp(1, 1), shard: 'b'}")));
            store.commit(List.of(new CatalogStore.Change.Put(ClusterCatalog.CHUNKS, chunk)));
        }
        ClusterCatalog upgraded = catalog();
        assertThat(upgraded.chunks(THINGS))
                .map(ChunkRow::toBson)
                .as("the cached chunks")
                .containsExactlyInAnyOrderElementsOf(before);

        ChunkHistories histories = new ChunkHistories(upgraded);
        Operation operation = Operation.ofProcess("shorten", "config", Deadline.never(Clock.SYSTEM));
        store.failAfterCommits(1);
        assertThatThrownBy(() -> histories.shorten(operation)).hasMessageContaining("stepped down");
        assertThat(storedHistoryLengths()).contains(1, 501);

        histories.shorten(operation);
        assertThat(store.find(ClusterCatalog.CHUNKS, new BsonDocument())).isEqualTo(before);
        histories.shorten(operation);
        int scans = store.scans(ClusterCatalog.CHUNKS);
        histories.shorten(operation);
        assertThat(store.scans(ClusterCatalog.CHUNKS)).isEqualTo(scans);
    }
}
