package io.ostraka.command.dispatch;

import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/** How long commands on one collection took, as {@code $collStats} shows it. Thread-safe. */
final class Latencies {
    private enum Group {
        READS("reads"),
        WRITES("writes"),
        COMMANDS("commands"),
        /** Always empty, because a transaction does not belong to one collection. */
        TRANSACTIONS("transactions");

        private final String field;

        Group(String field) {
            this.field = field;
        }
    }

    /** Buckets double in width; in this range of microseconds there are two per doubling. */
    private static final int HALVED_FROM = 11;

    private static final int HALVED_TO = 20;

    /** Enough buckets for a latency of one year. */
    private static final int RANGES = 64;

    private static final class Row {
        private final LongAdder micros = new LongAdder();
        private final LongAdder count = new LongAdder();
        private final AtomicLongArray ranges = new AtomicLongArray(RANGES);
    }

    private final Map<Group, Row> rows = new EnumMap<>(Group.class);

    Latencies() {
        for (Group group : Group.values()) {
            rows.put(group, new Row());
        }
    }

    void add(Command<?> command, long tookNanos) {
        Group group = command.needs().kind() == CommandRequirements.Kind.WRITE
                ? Group.WRITES
                : command.is(CommandTrait.QUERY) || command.name().equals("getMore") ? Group.READS : Group.COMMANDS;
        Row row = rows.get(group);
        long micros = tookNanos / 1_000;
        row.micros.add(micros);
        row.count.increment();
        row.ranges.incrementAndGet(Math.min(RANGES - 1, range(micros)));
    }

    private static int range(long micros) {
        int log = 63 - Long.numberOfLeadingZeros(Math.max(1, micros));
        if (log < HALVED_FROM) {
            return log;
        }
        if (log >= HALVED_TO) {
            return log + HALVED_TO - HALVED_FROM;
        }
        int half = (int) (micros >> log - 1 & 1);
        return HALVED_FROM + 2 * (log - HALVED_FROM) + half;
    }

    /** Returns a bucket's lower bound in microseconds. */
    static long from(int range) {
        int halves = 2 * (HALVED_TO - HALVED_FROM);
        if (range < HALVED_FROM) {
            return range == 0 ? 0 : 1L << range;
        }
        if (range >= HALVED_FROM + halves) {
            return 1L << range - (HALVED_TO - HALVED_FROM);
        }
        int log = HALVED_FROM + (range - HALVED_FROM) / 2;
        return (1L << log) + ((range - HALVED_FROM) % 2 == 0 ? 0 : 1L << log - 1);
    }

    /** {@code {reads: {latency, ops, histogram?}, writes, commands, transactions}}, in microseconds. */
    BsonDocument toBson(boolean histograms) {
        BsonDocument shown = new BsonDocument();
        rows.forEach((group, row) -> {
            BsonDocument one = new BsonDocument();
            if (histograms) {
                BsonArray ranges = new BsonArray();
                for (int i = 0; i < RANGES; i++) {
                    if (row.ranges.get(i) > 0) {
                        ranges.add(new BsonDocument("micros", new BsonInt64(from(i)))
                                .append("count", new BsonInt64(row.ranges.get(i))));
                    }
                }
                one.append("histogram", ranges);
            }
            shown.append(
                    group.field,
                    one.append("latency", new BsonInt64(row.micros.sum()))
                            .append("ops", new BsonInt64(row.count.sum())));
        });
        return shown;
    }
}
