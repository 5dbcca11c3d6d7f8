package io.ostraka.wire.client;

import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/** How long requests have waited for a connection, in classes of 50 ms. Safe for many threads. */
public final class WaitTimes {
    private static final int WIDTH_MILLIS = 50;
    private static final int LAST_MILLIS = 1_000;

    private final LongAdder[] counts = new LongAdder[LAST_MILLIS / WIDTH_MILLIS + 1];

    WaitTimes() {
        Arrays.setAll(counts, _ -> new LongAdder());
    }

    void waited(long nanos) {
        counts[(int) Math.min(counts.length - 1, nanos / 1_000_000 / WIDTH_MILLIS)].increment();
    }

    /** {@code {"[0ms, 50ms)": {count: n}, …, "[1000ms, inf)": {count: n}, totalCount: n}}. */
    public BsonDocument toBson() {
        BsonDocument shown = new BsonDocument();
        long total = 0;
        for (int i = 0; i < counts.length; i++) {
            String end = i == counts.length - 1 ? "inf" : (i + 1) * WIDTH_MILLIS + "ms";
            long count = counts[i].sum();
            total += count;
            shown.append("[" + i * WIDTH_MILLIS + "ms, " + end + ")", new BsonDocument("count", new BsonInt64(count)));
        }
        return shown.append("totalCount", new BsonInt64(total));
    }
}
