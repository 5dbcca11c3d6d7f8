package io.ostraka.sharding.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class PlacementHistoryTest {
    private final MemoryStore store = new MemoryStore();
    private final PlacementHistory history = new PlacementHistory(store, new Ids(Clock.SYSTEM, new Random(7)));

    private ShardRow add(String shard) {
        return ShardRow.create(new ShardId(shard), shard, List.of("localhost:1"), store.tick());
    }

    private void place(String database, String shard) {
        store.commit(List.of(history.of(database, List.of(new ShardId(shard)))));
    }

    private List<String> trimAfter(Duration delay, ShardRow... shards) {
        history.trim(
                Duration.ofSeconds(store.tick().getTime()).plus(delay).toMillis(),
                List.of(shards),
                Operation.ofProcess("trim", "config", Deadline.never(Clock.SYSTEM)));
        return store.find(PlacementHistory.HISTORY, new BsonDocument()).stream()
                .map(entry -> entry.getString("nss").getValue() + " on "
                        + entry.getArray("shards").stream()
                                .map(shard -> shard.asString().getValue())
                                .findFirst()
                                .orElse("none")
                        + (entry.containsKey("expired") ? ", expired" : ""))
                .toList();
    }

    @Test
    void aSupersededEntryStaysForADay() {
        ShardRow a = add("a");
        ShardRow b = add("b");
        place("shop", "a");
        place("shop", "b");

        assertThat(trimAfter(Duration.ofHours(23), a, b)).containsExactlyInAnyOrder("shop on a", "shop on b");
        assertThat(trimAfter(Duration.ofHours(25), a, b)).containsExactly("shop on b");
    }

    @Test
    void theEntryOfADatabaseThatAShardBroughtStaysAsLongAsTheShard() {
        ShardRow a = add("a");
        place("shop", "b");
        ShardRow b = add("b");
        place("shop", "a");

        assertThat(trimAfter(Duration.ofHours(23), a, b)).containsExactlyInAnyOrder("shop on a", "shop on b");
        assertThat(trimAfter(Duration.ofHours(25), a, b)).containsExactlyInAnyOrder("shop on a", "shop on b, expired");
        assertThat(trimAfter(Duration.ofHours(25), a)).containsExactly("shop on a");
    }

    private void drop(String database) {
        store.commit(List.of(history.of(database, List.of())));
    }

    @Test
    void aDroppedNameGoesAfterADay() {
        ShardRow a = add("a");
        place("gone", "a");
        drop("gone");
        place("again", "a");
        drop("again");
        place("again", "a");

        assertThat(trimAfter(Duration.ofHours(23), a)).hasSize(5);
        assertThat(trimAfter(Duration.ofHours(25), a)).containsExactly("again on a");
    }

    @Test
    void theDropOfADatabaseThatAShardBroughtStaysAsLongAsTheShard() {
        ShardRow a = add("a");
        place("shop", "b");
        ShardRow b = add("b");
        drop("shop");
        place("shop", "a");
        drop("shop");

        for (int pass = 0; pass < 2; pass++) {
            assertThat(trimAfter(Duration.ofHours(25), a, b)).containsExactly("shop on b, expired", "shop on none");
        }
        assertThat(trimAfter(Duration.ofHours(25), a)).isEmpty();
    }

    @Test
    void aLongHistoryIsTrimmedInBatchesAndResumesAfterAFailover() {
        ShardRow a = add("a");
        for (int i = 0; i < PlacementHistory.BATCH; i++) {
            place("tenant" + i, "a");
            drop("tenant" + i);
        }
        store.failAfterCommits(1);

        assertThatThrownBy(() -> trimAfter(Duration.ofHours(25), a)).hasMessageContaining("stepped down");
        assertThat(store.find(PlacementHistory.HISTORY, new BsonDocument())).hasSize(PlacementHistory.BATCH);
        assertThat(trimAfter(Duration.ofHours(25), a)).isEmpty();
    }
}
