package io.ostraka.command.dispatch;

import io.ostraka.core.bson.Counts;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.placement.Namespace;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** How much time commands took on each collection, as {@code top} shows. Thread-safe. */
public final class Usage {
    /** Limits memory use; further collections are not tracked. */
    private static final long NAMESPACES = 10_000;

    private static final long ROW_BYTES = 4_096;

    /** Drivers keep these waiting for ten seconds, which would dominate the totals. */
    private static final Set<String> AWAITING = Set.of("hello", "isMaster");

    private enum Column {
        TOTAL("total"),
        READ_LOCK("readLock"),
        WRITE_LOCK("writeLock"),
        QUERIES("queries"),
        GETMORE("getmore"),
        INSERT("insert"),
        UPDATE("update"),
        REMOVE("remove"),
        COMMANDS("commands");

        private final String field;

        Column(String field) {
            this.field = field;
        }

        static Column of(String command) {
            return switch (command) {
                case "find" -> QUERIES;
                case "getMore" -> GETMORE;
                case "insert" -> INSERT;
                case "update" -> UPDATE;
                case "delete" -> REMOVE;
                default -> COMMANDS;
            };
        }
    }

    private static final class Row {
        private final Map<Column, LongAdder> nanos = new EnumMap<>(Column.class);
        private final Map<Column, LongAdder> counts = new EnumMap<>(Column.class);
        private final Latencies latencies = new Latencies();

        private long countAtLastCheck = -1;

        Row() {
            for (Column column : Column.values()) {
                nanos.put(column, new LongAdder());
                counts.put(column, new LongAdder());
            }
        }

        /** Whether no command was recorded since the previous call. */
        boolean wasIdle() {
            long before = countAtLastCheck;
            countAtLastCheck = counts.get(Column.TOTAL).sum();
            return before == countAtLastCheck;
        }

        void add(Column column, long took) {
            nanos.get(column).add(took);
            counts.get(column).increment();
        }
    }

    private final Map<String, Row> rows = new ConcurrentHashMap<>();
    private final Latencies all = new Latencies();

    private volatile boolean perCollection;

    /** Starts to keep a row for each collection. A router keeps only the totals. */
    public void trackCollections() {
        perCollection = true;
    }

    /** Removes the row of a collection that was dropped or renamed. */
    public void forget(String namespace) {
        rows.remove(namespace);
    }

    /** Removes the rows of missing collections that no command has named since the previous call. */
    public void forgetMissing(Predicate<String> exists) {
        rows.entrySet().removeIf(row -> row.getValue().wasIdle() && !exists.test(row.getKey()));
    }

    /** Records a command. Anything but the namespace of a collection counts only in the totals. */
    void note(String namespace, Command<?> command, long tookNanos) {
        if (!AWAITING.contains(command.name())) {
            all.add(command, tookNanos);
        }
        CommandRequirements.Kind kind = command.needs().kind();
        if (namespace.indexOf('.') <= 0
                || kind != CommandRequirements.Kind.READ && kind != CommandRequirements.Kind.WRITE) {
            return;
        }
        Row row = rows.get(namespace);
        if (row == null) {
            // A drop is recorded after it has removed the row.
            if (!perCollection
                    || command.name().equals("drop")
                    || namespace.contains(".$cmd")
                    || rows.size() >= Math.min(NAMESPACES, HeapShare.COLLECTION_USAGE.perMember() / ROW_BYTES)
                    || namespace.length() > Namespace.MAX_BYTES) {
                return;
            }
            row = rows.computeIfAbsent(namespace, _ -> new Row());
        }
        row.add(Column.TOTAL, tookNanos);
        row.add(kind == CommandRequirements.Kind.READ ? Column.READ_LOCK : Column.WRITE_LOCK, tookNanos);
        row.add(Column.of(command.name()), tookNanos);
        row.latencies.add(command, tookNanos);
    }

    /** {@code serverStatus.opLatencies}: of all commands together. */
    public BsonDocument latencies() {
        return all.toBson(false);
    }

    /** The {@code latencyStats} of a collection. */
    public BsonDocument latencies(String namespace, boolean histograms) {
        Row row = rows.get(namespace);
        return (row == null ? new Latencies() : row.latencies).toBson(histograms);
    }

    /** {@code {totals: {note, "db.coll": {total: {time, count}, ...}, ...}}}. */
    public BsonDocument toBson() {
        BsonDocument totals = new BsonDocument("note", new BsonString("all times in microseconds"));
        new TreeMap<>(rows).forEach((namespace, row) -> {
            BsonDocument shown = new BsonDocument();
            for (Column column : Column.values()) {
                shown.append(
                        column.field,
                        new BsonDocument("time", Counts.of(row.nanos.get(column).sum() / 1_000))
                                .append(
                                        "count",
                                        Counts.of(row.counts.get(column).sum())));
            }
            totals.put(namespace, shown);
        });
        return new BsonDocument("totals", totals);
    }

    /** Returns {@code opLatencies} with histograms. */
    public BsonDocument latencyHistograms() {
        return all.toBson(true);
    }
}
