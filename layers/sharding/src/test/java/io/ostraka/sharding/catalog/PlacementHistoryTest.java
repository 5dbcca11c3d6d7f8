package io.ostraka.sharding.catalog;

import static org.assertj.core.api.Assertions.assertThat;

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
        history.trim(Duration.ofSeconds(store.tick().getTime()).plus(delay).toMillis(), List.of(shards));
        return store.find(PlacementHistory.HISTORY, new BsonDocument()).stream()
                .map(entry -> entry.getString("nss").getValue() + " on "
                        + entry.getArray("shards").getFirst().asString().getValue()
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
}
