package io.ostraka.acceptance.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.server.embedded.ClusterSettings;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Moves a database that is being written to another cluster and back. */
class RoundTripTest {
    @Test
    void movesThereAndBackAcrossRestartsOfTheTool() {
        roundTrip(1, 20, _ -> {});
    }

    @Test
    @Tag("long")
    void survivesFailoversOnBothSides() {
        roundTrip(3, 150, side -> List.of("shard0", "shard1", "config").forEach(side.cluster.faults()::stepDown));
    }

    private static void roundTrip(int members, int writes, Consumer<Side> fault) {
        ClusterSettings settings = ClusterSettings.DEFAULT.withShards(2).withMembers(members);
        try (Side old = new Side(0, settings);
                Side next = new Side(1, settings)) {
            Shop shop = new Shop();
            Shop.create(old);
            try (SyncProcess sync = old.start("", next)) {
                shop.write(old, writes);
                fault.accept(old);
                sync.awaitFollowing();
            }
            shop.write(old, writes);
            try (SyncProcess sync = old.start("", next)) {
                sync.awaitFollowing();
                fault.accept(next);
                assertThat(next.isWritable()).isFalse();
                assertThat(next.collection("users").listIndexes())
                        .anyMatch(index -> Objects.equals(index.get("expireAfterSeconds"), Integer.MAX_VALUE));
                shop.write(old, writes);
                Map<String, Object> expected = old.contents();
                try (SyncProcess reverse = old.start("cutover", next, "--reverse")) {
                    reverse.awaitFollowing();
                    sync.exitsWith(0);
                    assertThat(next.contents()).isEqualTo(expected);
                    assertThat(old.isWritable()).isFalse();
                    shop.write(next, writes);
                    fault.accept(next);
                    next.start("cutover", old).exitsWith(0);
                }
            }
            assertThat(old.contents()).isEqualTo(next.contents());
            assertThat(old.isWritable()).isTrue();
            assertThat(next.isWritable()).isFalse();
        }
    }

    @Test
    void errorsDoNotRepeatPasswords() {
        String invalid = "mongodb://me:hunter2@@/";
        assertThat(SyncProcess.start("", invalid, invalid).exitsWith(1))
                .contains("URI of the source is invalid")
                .doesNotContain("hunter2");
        assertThat(SyncProcess.start("", invalid, invalid, "--form=" + invalid).exitsWith(2))
                .contains("--form")
                .doesNotContain("hunter2");
    }
}
