package io.ostraka.node.apply;

import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.bson.BsonInt64;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * The in-memory summary of a prepared transaction's record. Every state lists the undecided ones, so that reads need
 * not scan a collection that consists mostly of tombstones.
 *
 * @param time the cluster time of the prepare
 * @param bytes the approximate size of its changes with whole documents
 * @param written the collections that the transaction may have changed
 * @param decided completes when this member has applied the decision, with the commit time or empty for an abort
 */
@NullMarked
public record PreparedTransaction(
        RecordId record,
        TransactionId id,
        long time,
        long bytes,
        Set<Namespace> written,
        Optional<ShardId> coordinator,
        CompletableFuture<Optional<BsonTimestamp>> decided) {
    public static final Namespace COLLECTION = new Namespace("config", "preparedTransactions");

    public static final Namespace OUTCOMES = new Namespace("config", "decidedTransactions");

    /** The size of one stored part of a large transaction, well below the document size limit. */
    public static final int PART_BYTES = 4 << 20;

    public boolean wroteAny(Predicate<Namespace> collections) {
        return written.stream().anyMatch(collections);
    }

    static PreparedTransaction parse(RecordId record, RawDocument stored) {
        List<Namespace> written = new ArrayList<>();
        for (RawCursor name = stored.find("written").document().cursor(); name.next(); ) {
            written.add(Namespace.parse(name.name()));
        }
        return new PreparedTransaction(
                record,
                TransactionId.parse(stored.find("_id").document()),
                stored.find("prepareTime").value().asTimestamp().getValue(),
                sizeOf(stored),
                Set.copyOf(written),
                Optional.ofNullable(stored.find("coordinator")).map(name -> new ShardId(name.string())),
                new CompletableFuture<>());
    }

    private static long sizeOf(RawDocument stored) {
        if (stored.get("patchedBytes") instanceof BsonInt64 size) {
            return size.getValue();
        }
        RawCursor changes = stored.find("changes");
        return changes.isNumber() ? (long) changes.int32() * PART_BYTES : stored.size();
    }

    static List<PreparedTransaction> load(StoreSnapshot store, Catalog catalog) {
        List<PreparedTransaction> all = new ArrayList<>();
        catalog.find(COLLECTION).ifPresent(collection -> {
            try (Rows rows = new RecordStore(collection.ident()).rows(store)) {
                for (boolean valid = rows.first(); valid; valid = rows.next()) {
                    all.add(parse(RecordStore.recordId(rows.key()), RawDocument.of(rows.value())));
                }
            }
        });
        return List.copyOf(all);
    }
}
