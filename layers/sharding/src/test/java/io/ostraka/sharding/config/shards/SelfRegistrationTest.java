package io.ostraka.sharding.config.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.MemoryStore;
import io.ostraka.sharding.catalog.ShardRow;
import java.util.List;
import java.util.Optional;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;

class SelfRegistrationTest {
    private final MemoryStore store = new MemoryStore();
    private final SelfRegistration registration = new SelfRegistration(store);

    @Test
    void anInterruptedRegistrationResumesButAFinishedOneDoesNotRepeat() {
        assertThat(registration.begin(shard("1"), false, List.of())).isTrue();
        assertThat(registration.begin(shard("1"), true, List.of())).isTrue();
        store.commit(List.of(registration.finish(shard("1")).orElseThrow()));
        assertThat(registration.begin(shard("1"), true, List.of(shard("1")))).isFalse();
        assertThatThrownBy(() -> registration.begin(shard("1"), true, List.of()))
                .hasMessageContaining("removed");
    }

    @Test
    void aRemovedShardCannotResumeTheRegistrationOfItsSuccessor() {
        assertThat(registration.begin(shard("2"), false, List.of())).isTrue();
        assertThatThrownBy(() -> registration.begin(shard("1"), true, List.of()))
                .hasMessageContaining("removed");
    }

    private static ShardRow shard(String idDigit) {
        return ShardRow.create(new ShardId("east"), "east", List.of("a:1"), new BsonTimestamp())
                .boundTo(Optional.of(new ObjectId(idDigit.repeat(24))), 1);
    }
}
