package io.ostraka.sharding.stats;

import io.ostraka.sharding.catalog.ReshardPlan.Purpose;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/** How often collections were copied as a whole since this process leads the config servers, by what for. Safe for many threads. */
public final class CopyCounters {
    private enum Count {
        STARTED("countStarted"),
        SUCCEEDED("countSucceeded"),
        FAILED("countFailed"),
        CANCELED("countCanceled");

        private final String shown;

        Count(String shown) {
            this.shown = shown;
        }
    }

    private final Map<Purpose, Map<Count, LongAdder>> counts = new EnumMap<>(Purpose.class);

    public CopyCounters() {
        for (Purpose purpose : EnumSet.complementOf(EnumSet.of(Purpose.REVERT))) {
            Map<Count, LongAdder> each = new EnumMap<>(Count.class);
            for (Count count : Count.values()) {
                each.put(count, new LongAdder());
            }
            counts.put(purpose, each);
        }
    }

    private void increment(Purpose purpose, Count count) {
        counts.get(purpose).get(count).increment();
    }

    /** One begins, or is gone on with. */
    public void started(Purpose purpose) {
        increment(purpose, Count.STARTED);
    }

    public void succeeded(Purpose purpose) {
        increment(purpose, Count.SUCCEEDED);
    }

    /** @param canceled whether a user has ended it */
    public void failed(Purpose purpose, boolean canceled) {
        increment(purpose, canceled ? Count.CANCELED : Count.FAILED);
    }

    /** {@code {resharding: {countStarted, …}, moveCollection: {…}, unshardCollection: {…}}}. */
    public BsonDocument toBson() {
        BsonDocument all = new BsonDocument();
        counts.forEach((purpose, each) -> {
            BsonDocument shown = new BsonDocument();
            each.forEach((count, sum) -> shown.append(count.shown, new BsonInt64(sum.sum())));
            all.append(purpose == Purpose.RESHARD ? "resharding" : purpose.word(), shown);
        });
        return all;
    }
}
