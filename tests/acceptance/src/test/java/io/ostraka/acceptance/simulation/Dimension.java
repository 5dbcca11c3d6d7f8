package io.ostraka.acceptance.simulation;

import io.ostraka.acceptance.support.TestSize;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** A way in which a cluster grows, with the two sizes that {@link ShardCountTest} compares. */
@NullMarked
enum Dimension {
    SHARDS(4, TestSize.of(12, 32)),
    /** The chunks of the collection that the operations use. */
    CHUNKS(1_000, TestSize.of(4_000, 16_000)),
    COLLECTIONS(4, TestSize.of(40, 200)),
    ZONE_RANGES(10, TestSize.of(100, 1_000)),
    /** Sessions that have made a retryable write to the collection. */
    SESSIONS(25, TestSize.of(400, 5_000)),
    /** Change streams on one key of the collection, whose filters match no event. */
    STREAMS(3, TestSize.of(24, 200)),
    ROUTERS(2, TestSize.of(10, 30));

    private final int small;
    private final int large;

    Dimension(int small, int large) {
        this.small = small;
        this.large = large;
    }

    int small() {
        return small;
    }

    int large() {
        return large;
    }

    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
