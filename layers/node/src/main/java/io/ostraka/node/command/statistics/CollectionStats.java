package io.ostraka.node.command.statistics;

import static io.ostraka.core.error.ErrorCode.IDL_UNKNOWN_FIELD;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.command.dispatch.Usage;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.view.CollectionScans;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.value.Values;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.RecordStore;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** Sizes and counts of a collection, as {@code collStats} and {@code $collStats} show them. */
public final class CollectionStats {
    private static final List<String> OPTIONS = List.of("latencyStats", "storageStats", "count", "queryExecStats");

    private final Snapshots snapshots;
    private final Engine engine;
    private final Supplier<String> address;
    private final Clock clock;

    public CollectionStats(Snapshots snapshots, Engine engine, Supplier<String> address, Clock clock) {
        this.snapshots = snapshots;
        this.engine = engine;
        this.address = address;
        this.clock = clock;
    }

    /**
     * Adds the fields shared by {@code storageStats} and {@code collStats}; they are zero for a missing collection.
     */
    public void put(RawBuilder row, Snapshot snapshot, Optional<ReadableCollection> collection, int scale) {
        Totals totals = collection.map(snapshot::totals).orElse(Totals.ZERO);
        long average = totals.owned() > 0
                ? totals.ownedBytes() / totals.owned()
                : totals.unownedBytes() / Math.max(1, totals.unowned());
        // mongosh subtracts numOrphanDocs * avgObjSize from the size, so that amount is added here.
        long size = totals.ownedBytes() + totals.unowned() * average;
        row.put("size", Values.integer(size / scale)).put("count", Values.integer(totals.owned()));
        if (totals.documents() > 0) {
            row.put("avgObjSize", Values.integer(average));
        }
        row.put("numOrphanDocs", Values.integer(totals.unowned()));
        long storage = collection
                .filter(entry -> !entry.indexes().isEmpty())
                .map(this::storageBytes)
                .orElse(totals.bytes());
        row.put("storageSize", Values.integer(storage / scale))
                .put("capped", collection.flatMap(ReadableCollection::capped).isPresent());
        collection
                .flatMap(ReadableCollection::capped)
                .ifPresent(bounds -> row.put("max", Values.integer(bounds.documents()))
                        .put("maxSize", Values.integer(bounds.bytes() / scale)));
        collection
                .flatMap(ReadableCollection::order)
                .ifPresent(order -> row.put("recordOrder", order.key().pattern()));
        List<IndexEntry> indexes = collection.map(ReadableCollection::indexes).orElse(List.of());
        row.put("nindexes", indexes.size()).openArray("indexBuilds");
        int building = 0;
        for (IndexEntry index : indexes) {
            if (!index.isReady()) {
                row.put(Integer.toString(building++), index.name());
            }
        }
        row.close();
        long total = 0;
        RawBuilder sizes = new RawBuilder();
        for (IndexEntry index : indexes) {
            long bytes = indexBytes(index);
            sizes.put(index.name(), Values.integer(bytes / scale));
            total += bytes;
        }
        row.put("totalIndexSize", Values.integer(total / scale))
                .put("totalSize", Values.integer((storage + total) / scale))
                .put("indexSizes", sizes.build())
                .put("scaleFactor", scale);
    }

    /** Estimates the disk space of a collection's documents and indexes. */
    public static long fileBytes(Engine engine, ReadableCollection collection) {
        return storageBytes(engine, collection)
                + collection.indexes().stream()
                        .mapToLong(index -> indexBytes(engine, index))
                        .sum();
    }

    long storageBytes(ReadableCollection collection) {
        return storageBytes(engine, collection);
    }

    private static long storageBytes(Engine engine, ReadableCollection collection) {
        RecordStore store = new RecordStore(collection.ident());
        long locators =
                collection.order().isEmpty() ? 0 : engine.estimatedBytes(Family.INDEX, store.start(), store.end());
        return locators + engine.estimatedBytes(Family.RECORDS, store.start(), store.end());
    }

    long indexBytes(IndexEntry index) {
        return indexBytes(engine, index);
    }

    private static long indexBytes(Engine engine, IndexEntry index) {
        IndexStore store = new IndexStore(index.ident());
        return index.isImplicit() ? 0 : engine.estimatedBytes(Family.INDEX, store.start(), store.end());
    }

    /**
     * {@code $collStats: { latencyStats: { histograms? }?, storageStats: { scale? }?, count: {}?, queryExecStats: {}? }}.
     *
     * @param usage how long commands took here
     */
    public List<RawDocument> stage(
            SnapshotOpener.Opened opened, String namespace, BsonDocument options, Usage usage, Operation operation) {
        check(options);
        RawBuilder row = new RawBuilder()
                .put("ns", namespace)
                .put("host", new BsonString(address.get()))
                .put("localTime", new BsonDateTime(clock.wallMillis()));
        if (options.get("latencyStats") instanceof BsonDocument wanted) {
            boolean histograms = Values.isTrue(wanted.get("histograms", BsonBoolean.FALSE));
            row.put("latencyStats", RawDocument.of(usage.latencies(namespace, histograms)));
        }
        if (options.get("storageStats") instanceof BsonDocument wanted) {
            int scale = wanted.containsKey("scale") ? CollStatsCommand.scale(wanted.get("scale")) : 1;
            row.openDocument("storageStats");
            put(row, opened.snapshot(), opened.collection(), scale);
            row.close();
        }
        if (options.containsKey("count")) {
            row.put(
                    "count",
                    Values.integer(opened.collection()
                            .map(entry -> opened.snapshot().totals(entry).owned())
                            .orElse(0L)));
        }
        if (options.containsKey("queryExecStats")) {
            CollectionScans scans = snapshots.scans();
            Optional<Integer> ident = opened.collection().map(ReadableCollection::ident);
            row.openDocument("queryExecStats")
                    .openDocument("collectionScans")
                    .put("total", ident.map(scans::total).orElse(0L))
                    .put("nonTailable", ident.map(scans::nonTailable).orElse(0L))
                    .close()
                    .close();
        }
        operation.checkAlive();
        return List.of(row.build());
    }

    private static void check(BsonDocument options) {
        options.forEach((name, value) -> {
            if (!OPTIONS.contains(name)) {
                throw IDL_UNKNOWN_FIELD.because(
                        "BSON field '$collStats.%s' is an unknown field; valid fields are %s",
                        name, String.join(", ", OPTIONS));
            }
            if (!value.isDocument()) {
                throw TYPE_MISMATCH.because(
                        "BSON field '$collStats.%s' is the wrong type '%s', expected type 'object'",
                        name, Values.typeName(value));
            }
        });
    }
}
