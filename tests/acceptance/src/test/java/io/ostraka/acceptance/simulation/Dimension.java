package io.ostraka.acceptance.simulation;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** A way in which a cluster grows, with the two sizes that {@link ShardCountTest} compares. */
@NullMarked
enum Dimension {
    SHARDS(4, 32),
    /** The chunks of the collection that the operations use. */
    CHUNKS(1_000, 16_000),
    COLLECTIONS(4, 200),
    ZONE_RANGES(10, 1_000),
    /** Sessions that have made a retryable write to the collection. */
    SESSIONS(25, 5_000),
    /** Change streams on one key of the collection, whose filters match no event. */
    STREAMS(3, 200),
    ROUTERS(2, 30);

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
