package io.ostraka.node.session;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.ReservedCollections;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.node.write.SessionRecord.Run;
import io.ostraka.node.write.WriteUnit;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/**
 * Stores the results that overflow a session record in {@code config.transactionParts}. The parts of a txnNumber are only appended,
 * and deleted together, so caches and migrations read each one once.
 */
@NullMarked
public final class ResultParts {
    /** A lookup decodes a whole part. */
    private static final int PART_BYTES = 4 * SessionRecord.RUNS_BYTES;

    private ResultParts() {}

    /** Reads a part from a snapshot that has the record. */
    public static List<Run> read(Snapshot snapshot, SessionRecord record, int part) {
        return find(snapshot, record, part)
                .map(found -> SessionRecord.runs(found.document().find("stmts")))
                .orElse(List.of());
    }

    /** Moves a record's results into new parts, and returns the emptied record. */
    static SessionRecord append(WriteUnit unit, SessionRecord record) {
        CollectionEntry target = unit.catalog().get(ReservedCollections.TRANSACTION_PARTS);
        List<Run> runs = record.runs();
        int count = record.parts();
        int end = 0;
        while (end < runs.size()) {
            int start = end;
            int bytes = 0;
            while (end < runs.size() && bytes < PART_BYTES) {
                bytes += runs.get(end++).size();
            }
            RawDocument part = SessionRecord.putRuns(
                            new RawBuilder(bytes + 256).put("_id", id(record, count++)), runs.subList(start, end))
                    .build();
            unit.insertInternal(target, part);
        }
        return record.withResults(count, List.of());
    }

    static void drop(Snapshots snapshots, WriteUnit unit, SessionRecord record) {
        unit.primary().partIndexes().remove(record);
        try (Snapshot snapshot = snapshots.open()) {
            CollectionEntry collection = snapshot.catalog().get(ReservedCollections.TRANSACTION_PARTS);
            for (int part = 0; part < record.parts(); part++) {
                find(snapshot, record, part)
                        .ifPresent(found -> unit.deleteInternal(collection, found.id(), found.document()));
            }
        }
    }

    private static Optional<StoredRecord> find(Snapshot snapshot, SessionRecord record, int part) {
        return Lookup.byId(
                snapshot,
                snapshot.catalog().get(ReservedCollections.TRANSACTION_PARTS),
                KeyString.of(id(record, part)));
    }

    private static BsonDocument id(SessionRecord record, int part) {
        return new BsonDocument("lsid", record.lsid().toBson())
                .append("n", new BsonInt64(record.number()))
                .append("p", new BsonInt32(part));
    }
}
