package io.ostraka.node.command.statistics;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.Volume;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.IdHash;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt64;

/**
 * Implements {@code dbStats}.
 *
 * <pre>{ dbStats: 1, scale?, freeStorage? }  →  { db, collections, objects, avgObjSize, dataSize, storageSize, indexes, indexSize, … }</pre>
 *
 * So that each collection counts once, a router sends {@code counted: {others, names}}, and the shard replies with
 * {@code counted: {collections, views, indexes}} for those names or for all others.
 */
public final class DbStatsCommand extends DeclaredCommand<DbStatsCommand.Request> {
    record Request(String database, int scale, boolean free, Optional<Counted> counted) {}

    private record Counted(boolean others, Set<String> names) {
        static Counted of(RawDocument sent) {
            BsonDocument counted = sent.toBson();
            Set<String> names = new HashSet<>();
            counted.getArray("names").forEach(name -> names.add(name.asString().getValue()));
            return new Counted(counted.getBoolean("others").getValue(), names);
        }

        boolean has(CollectionEntry entry) {
            String name = entry.namespace().collection();
            return names.contains(name) != others
                    && !name.startsWith("system.resharding.")
                    && !IdHash.holdsEntries(entry.namespace());
        }

        BsonDocument count(List<CollectionEntry> all) {
            List<CollectionEntry> here = all.stream().filter(this::has).toList();
            long snapshots = here.stream().filter(CollectionEntry::isView).count();
            return new BsonDocument("collections", new BsonInt64(here.size() - snapshots))
                    .append("views", new BsonInt64(snapshots))
                    .append(
                            "indexes",
                            new BsonInt64(here.stream()
                                    .mapToLong(entry -> entry.indexes().size())
                                    .sum()));
        }
    }

    private static final List<String> FREE = List.of("freeStorageSize", "indexFreeStorageSize", "totalFreeStorageSize");

    private final Snapshots snapshots;
    private final Supplier<Volume> diskUsage;
    private final CollectionStats stats;

    public DbStatsCommand(CollectionStats stats, Snapshots snapshots, Supplier<Volume> diskUsage) {
        super(DiagnosticSpecs.DB_STATS.withParser(DbStatsCommand::parseRequest));
        this.stats = stats;
        this.snapshots = snapshots;
        this.diskUsage = diskUsage;
    }

    private static Request parseRequest(Fields fields) {
        return new Request(
                fields.database(),
                CollStatsCommand.scale(fields),
                fields.bool("freeStorage", false),
                fields.document("counted").map(Counted::of));
    }

    @Override
    public RawDocument run(Request request, Operation operation) {
        long objects = 0;
        long data = 0;
        long storage = 0;
        long indexes = 0;
        long indexBytes = 0;
        long snapshots;
        List<CollectionEntry> collections;
        Optional<BsonDocument> counted;
        try (Snapshot snapshot = this.snapshots.open()) {
            collections = snapshot.catalog().ofDatabase(request.database());
            counted = request.counted().map(which -> which.count(collections));
            snapshots = collections.stream().filter(CollectionEntry::isView).count();
            collections.removeIf(entry -> entry.isView() || IdHash.holdsEntries(entry.namespace()));
            for (CollectionEntry entry : collections) {
                Totals totals = snapshot.totals(entry);
                objects += totals.owned();
                data += totals.ownedBytes();
                storage += stats.storageBytes(entry);
                for (IndexEntry index : entry.indexes()) {
                    indexes++;
                    indexBytes += stats.indexBytes(index);
                }
            }
        }
        double scale = request.scale();
        RawBuilder reply = new RawBuilder()
                .put("db", request.database())
                .put("collections", (long) collections.size())
                .put("views", snapshots)
                .put("objects", objects)
                .put("avgObjSize", new BsonDouble(objects == 0 ? 0 : (double) data / objects))
                .put("dataSize", new BsonDouble(data / scale))
                .put("storageSize", new BsonDouble(storage / scale))
                .put("indexes", indexes)
                .put("indexSize", new BsonDouble(indexBytes / scale))
                .put("totalSize", new BsonDouble((storage + indexBytes) / scale))
                .put("scaleFactor", (long) request.scale());
        if (request.free()) {
            // RocksDB files contain no reusable space.
            FREE.forEach(name -> reply.put(name, new BsonDouble(0)));
        }
        Volume disk = diskUsage.get();
        // Tools take the difference of these two for the writable space, so reserved blocks count as used.
        reply.put("fsUsedSize", new BsonDouble((disk.totalBytes() - disk.freeBytes()) / scale))
                .put("fsTotalSize", new BsonDouble(disk.totalBytes() / scale));
        counted.ifPresent(counts -> reply.put("counted", counts));
        return reply.build();
    }
}
