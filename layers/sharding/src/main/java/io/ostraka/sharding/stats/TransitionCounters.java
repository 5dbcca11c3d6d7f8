package io.ostraka.sharding.stats;

import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/** How often the config servers became a shard and ceased to be one, since this process leads them. Safe for many threads. */
public final class TransitionCounters {
    private final LongAdder toDedicatedStarted = new LongAdder();
    private final LongAdder toDedicatedCompleted = new LongAdder();
    private final LongAdder fromDedicatedCompleted = new LongAdder();

    /** They begin to be drained. */
    public void leaves() {
        toDedicatedStarted.increment();
    }

    /** They are no shard any more. */
    public void left() {
        toDedicatedCompleted.increment();
    }

    /** They are a shard. */
    public void joined() {
        fromDedicatedCompleted.increment();
    }

    public BsonDocument toBson() {
        return new BsonDocument(
                        "countTransitionToDedicatedConfigServerStarted", new BsonInt64(toDedicatedStarted.sum()))
                .append("countTransitionToDedicatedConfigServerCompleted", new BsonInt64(toDedicatedCompleted.sum()))
                .append(
                        "countTransitionFromDedicatedConfigServerCompleted",
                        new BsonInt64(fromDedicatedCompleted.sum()));
    }
}
