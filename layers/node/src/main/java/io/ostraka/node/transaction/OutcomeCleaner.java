package io.ostraka.node.transaction;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.RecordSpan;
import io.ostraka.node.prepared.PreparedRows;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import org.jspecify.annotations.NullMarked;

/** One pass that deletes the expired outcomes of prepared transactions. Not thread-safe. */
@NullMarked
public final class OutcomeCleaner {
    private final WriteUnits units;

    /** Lets the next batch skip the tombstones of the previous ones. */
    private RecordId lastDeleted = RecordId.START;

    public OutcomeCleaner(WriteUnits units) {
        this.units = units;
    }

    /** Deletes one batch of the outcomes recorded before a wall-clock time, and returns their number. */
    public int deleteBatch(long before, Operation operation) {
        try (WriteUnit unit = units.begin()) {
            Snapshot snapshot = unit.snapshot();
            CollectionEntry outcomes = snapshot.find(PreparedRows.DECIDED).orElse(null);
            if (outcomes == null) {
                return 0;
            }
            int count = 0;
            try (RecordCursor records =
                    snapshot.stored(outcomes).scan(RecordSpan.all(outcomes).after(lastDeleted))) {
                while (count < WriteLimits.PROPOSAL_DOCUMENTS && records.next()) {
                    RawDocument outcome = records.document();
                    if (outcome.find("at").int64() >= before) {
                        break;
                    }
                    lastDeleted = records.id();
                    unit.deleteInternal(outcomes, lastDeleted, outcome);
                    count++;
                }
            }
            unit.commit(operation);
            return count;
        }
    }
}
