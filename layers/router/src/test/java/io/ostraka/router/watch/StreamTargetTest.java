package io.ostraka.router.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.ShardId;
import io.ostraka.router.watch.PlacementEvent.Migrated;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StreamTargetTest {
    private static final ShardId A = new ShardId("a");
    private static final ShardId B = new ShardId("b");
    private static final ShardId C = new ShardId("c");
    private static final StreamTarget ON_C = new StreamTarget(1, Set.of(C), Optional.empty());

    @Test
    void aResumedStreamReadsEachFormerOwner() {
        assertThat(ON_C.shardsBefore(List.of(new Migrated(A, B), new Migrated(B, C))))
                .contains(Set.of(A, B, C));
        assertThat(ON_C.shardsBefore(List.of(new Migrated(B, C), new Migrated(A, B))))
                .contains(Set.of(B, C));
    }

    @Test
    void anyOtherEventPutsTheShardsInDoubt() {
        assertThat(ON_C.shardsBefore(List.of(new PlacementEvent.Ddl(), new Migrated(B, C))))
                .isEmpty();
        assertThat(ON_C.shardsBefore(List.of(new PlacementEvent.ShardRemoved(A))))
                .isEmpty();
    }
}
