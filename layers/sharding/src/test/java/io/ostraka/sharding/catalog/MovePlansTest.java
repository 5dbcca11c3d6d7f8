package io.ostraka.sharding.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.sharding.catalog.MovePlan.Decision;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A migration commits only if the catalog still matches its plan. */
@NullMarked
class MovePlansTest {
    private static final Namespace THINGS = new Namespace("test", "things");
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{k: 1}"));
    private static final ShardId A = new ShardId("a");
    private static final ShardId B = new ShardId("b");
    private static final ShardId C = new ShardId("c");

    private final MemoryStore store = new MemoryStore();
    private final Ids ids = new Ids(Clock.SYSTEM, new Random(7));
    private final ClusterCatalog catalog =
            new ClusterCatalog(store, new Changelog("localhost:27019", Clock.SYSTEM, ids), Clock.SYSTEM, ids);
    private final CollectionChanges changes = new CollectionChanges(catalog);
    private final MovePlans plans = new MovePlans(catalog);

    @BeforeEach
    void shardOneCollection() {
        for (ShardId shard : List.of(A, B, C)) {
            ShardRow row = ShardRow.create(shard, shard.name(), List.of("localhost:1"), store.tick());
            store.commit(List.of(new CatalogStore.Change.Put("shards", row.document())));
        }
        track(new UUID(1, 1));
    }

    @Test
    void aPlanForARecreatedCollectionAborts() {
        MovePlan plan = open(0, 10, B);
        changes.drop(THINGS, new UUID(1, 1));
        track(new UUID(2, 2));

        assertThat(plans.commit(plan.id(), new BsonDocument())).isEqualTo(Decision.ABORTED);

        assertThat(catalog.table(THINGS).orElseThrow().shards()).containsExactly(A);
    }

    @Test
    void aPlanAbortsIfItsDonorHasLostAPartOfTheRange() {
        MovePlan stale = open(0, 10, B);
        var _ = plans.abortIfOpen(stale.id(), "test");
        plans.finish(stale.id(), new BsonDocument());
        migrate(5, 10, C);
        store.commit(List.of(new CatalogStore.Change.Put(MovePlans.PLANS, stale.toBson())));

        assertThat(plans.commit(stale.id(), new BsonDocument())).isEqualTo(Decision.ABORTED);

        assertThat(catalog.table(THINGS).orElseThrow().shards()).containsExactlyInAnyOrder(A, C);
    }

    @Test
    void aPlanAbortsIfANewZoneExcludesItsRecipient() {
        MovePlan plan = open(0, 10, B);
        store.commit(List.of(new CatalogStore.Change.Put(
                "tags", BsonDocument.parse("{_id: 1, ns: 'test.things', min: {k: 5}, max: {k: 6}, tag: 'EU'}"))));

        assertThat(plans.commit(plan.id(), new BsonDocument())).isEqualTo(Decision.ABORTED);

        assertThat(plans.reason(plan.id()).orElseThrow()).contains("belongs to zone 'EU'");
        assertThat(catalog.table(THINGS).orElseThrow().shards()).containsExactly(A);
    }

    @Test
    void aRangeOfTwoShardsCannotMigrate() {
        migrate(5, 10, C);

        assertThatThrownBy(() -> open(0, 10, B)).hasMessageContaining("is not all on one shard");

        assertThat(plans.all()).isEmpty();
    }

    @Test
    void aDonorIsToldThatAnUnknownPlanHasAborted() {
        assertThat(plans.decision(new UUID(9, 9))).isEqualTo(Decision.ABORTED);
    }

    @Test
    void aColocatedRangeLeavesItsZoneOnlyToJoinItsLeader() {
        Namespace leader = new Namespace("test", "leader");
        track(leader, ShardKey.parse(BsonDocument.parse("{k: 1, n: 1}")), new UUID(2, 2), B);
        for (Namespace member : List.of(leader, THINGS)) {
            BsonDocument membership = BsonDocument.parse("{group: {$oid: '000000000000000000000001'}, fields: 1}")
                    .append("joined", store.tick());
            assertThat(changes.edit(member, row -> row.put(ColocationGroup.FIELD, membership)))
                    .isTrue();
        }
        store.commit(List.of(new CatalogStore.Change.Put(
                "tags", BsonDocument.parse("{_id: 1, ns: 'test.leader', min: {k: 0}, max: {k: 10}, tag: 'EU'}"))));

        assertThatThrownBy(() -> open(0, 10, C)).hasMessageContaining("belongs to zone 'EU'");
        migrate(0, 10, B);
        migrate(10, 20, C);
    }

    private void migrate(int min, int max, ShardId to) {
        MovePlan plan = open(min, max, to);
        assertThat(plans.commit(plan.id(), new BsonDocument())).isEqualTo(Decision.COMMITTED);
        plans.finish(plan.id(), new BsonDocument());
    }

    private MovePlan open(int min, int max, ShardId to) {
        return plans.open(
                        THINGS,
                        BsonDocument.parse("{k: " + min + "}"),
                        BsonDocument.parse("{k: " + max + "}"),
                        to,
                        false)
                .orElseThrow();
    }

    private void track(UUID uuid) {
        track(THINGS, KEY, uuid, A);
    }

    private void track(Namespace namespace, ShardKey key, UUID uuid, ShardId shard) {
        CollectionRow row =
                CollectionRow.create(namespace, uuid, key, false, new Generation(ids.objectId(), store.tick()), 0);
        ChunkRow chunk = ChunkRow.first(
                ids.objectId(), uuid, key, key.bounds().min(), key.bounds().max(), shard, 1L << 32, store.tick());
        changes.track(row, List.of(chunk), new BsonDocument());
    }
}
