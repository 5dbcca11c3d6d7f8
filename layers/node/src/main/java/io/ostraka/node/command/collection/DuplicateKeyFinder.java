package io.ostraka.node.command.collection;

import static io.ostraka.core.error.ErrorCode.CANNOT_CONVERT_INDEX_TO_UNIQUE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.index.ShardedUniqueness;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Rows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** Finds the duplicate keys that prevent making an index unique. Single use. */
final class DuplicateKeyFinder {
    /** The maximum number of violations to report. */
    private static final int SHOWN_MAX = 1_000;

    private final Snapshot snapshot;
    private final CollectionEntry collection;
    private final IndexEntry index;
    private final Operation operation;

    DuplicateKeyFinder(Snapshot snapshot, CollectionEntry collection, IndexEntry index, Operation operation) {
        this.snapshot = snapshot;
        this.collection = collection;
        this.index = index;
        this.operation = operation;
    }

    /** Throws CannotConvertIndexToUnique for duplicates, or InvalidOptions if they could be on different shards. */
    void refuse() {
        collection.ownership().ifPresent(this::checkPlaced);
        BsonArray violations = new BsonArray();
        List<BsonValue> equal = new ArrayList<>();
        byte[] last = new byte[0];
        try (Rows rows = snapshot.entries(index)) {
            for (boolean on = rows.first(); on && violations.size() < SHOWN_MAX; on = rows.next()) {
                operation.checkAlive();
                byte[] key = IndexStore.keyString(rows.key());
                if (!Arrays.equals(key, last)) {
                    add(equal, violations);
                    last = key;
                }
                id(IndexStore.recordId(rows.key()), equal);
            }
        }
        add(equal, violations);
        if (!violations.isEmpty()) {
            throw CANNOT_CONVERT_INDEX_TO_UNIQUE
                    .because("Cannot convert the index to unique. Please resolve conflicting documents before running"
                            + " collMod again.")
                    .with(new BsonDocument("violations", violations));
        }
    }

    private void id(RecordId record, List<BsonValue> to) {
        snapshot.document(collection, record)
                .filter(document -> Snapshot.owns(collection, document))
                .map(document -> document.get("_id"))
                .ifPresent(to::add);
    }

    private static void add(List<BsonValue> equal, BsonArray violations) {
        if (equal.size() > 1) {
            violations.add(new BsonDocument("ids", new BsonArray(List.copyOf(equal))));
        }
        equal.clear();
    }

    private void checkPlaced(Ownership ownership) {
        if (!ShardedUniqueness.isEnforceable(index.definition(), ownership.key())
                && ownership.globalIndexes().stream()
                        .noneMatch(global -> global.name().equals(index.name()))) {
            throw INVALID_OPTIONS.because(
                    "Cannot make index %s unique: on a sharded collection, a unique index must start with the"
                            + " shard key %s",
                    index.name(), ownership.key());
        }
    }
}
