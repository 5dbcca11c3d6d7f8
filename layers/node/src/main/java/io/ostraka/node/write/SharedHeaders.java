package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.WriteId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.OplogRow;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Builds the header fields that consecutive oplog entries of a proposal have in common. Not thread-safe. */
@NullMarked
final class SharedHeaders {

    private record Built(
            CollectionEntry collection,
            OplogRow.Kind kind,
            Optional<OplogRow.Statement> statement,
            Optional<WriteId> writeId,
            RawDocument raw) {}

    private final long wallMillis;
    private final boolean moved;
    private @Nullable Built last;

    SharedHeaders(long wallMillis, boolean moved) {
        this.wallMillis = wallMillis;
        this.moved = moved;
    }

    @SuppressWarnings("ReferenceEquality") // Comparing collection entries would cost more than another header.
    RawDocument of(
            CollectionEntry collection,
            OplogRow.Kind kind,
            Optional<OplogRow.Statement> statement,
            Optional<WriteId> writeId) {
        if (last == null
                || last.collection() != collection
                || last.kind() != kind
                || !last.writeId().equals(writeId)
                || !isSameWrite(last.statement(), statement)) {
            OplogRow.Header header = new OplogRow.Header(
                    kind,
                    collection.namespace(),
                    Optional.of(collection.uuid()),
                    Optional.empty(),
                    Optional.empty(),
                    statement.map(of -> new OplogRow.Statement(of.lsid(), of.txnNumber(), 0)),
                    writeId,
                    Optional.empty(),
                    moved,
                    collection.showsPreImages() && kind != OplogRow.Kind.INSERT,
                    seriesOptions(collection),
                    wallMillis);
            last = new Built(collection, kind, statement, writeId, header.toRaw());
        }
        return last.raw();
    }

    /** {@code local.oplog.rs} shows a measurement by the options of its time, even after a {@code collMod} or a drop. */
    static Optional<RawDocument> seriesOptions(CollectionEntry collection) {
        return collection.isTimeSeries()
                ? Optional.of(RawDocument.of(collection.options().getDocument("timeseries")))
                : Optional.empty();
    }

    private static boolean isSameWrite(Optional<OplogRow.Statement> one, Optional<OplogRow.Statement> other) {
        if (one.isEmpty() || other.isEmpty()) {
            return one.isEmpty() && other.isEmpty();
        }
        return one.get().txnNumber() == other.get().txnNumber()
                && one.get().lsid().equals(other.get().lsid());
    }
}
