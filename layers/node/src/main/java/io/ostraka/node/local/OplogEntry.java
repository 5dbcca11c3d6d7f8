package io.ostraka.node.local;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.dispatch.SessionIds;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.change.OplogRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDateTime;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Builds the entries of {@code local.oplog.rs} for one write: one operation, or {@code applyOps} for a batch or transaction. */
@NullMarked
final class OplogEntry {
    private static final long FORMAT = 2;
    /** The type byte and the position of an array element. */
    private static final int ELEMENT_BYTES = 12;

    private final OplogRow first;
    private final Optional<OplogRow.Statement> statement;
    private final boolean transaction;
    private final boolean moved;

    private OplogEntry(List<OplogRow> rows) {
        first = rows.getFirst();
        statement = first.header().statement();
        transaction = statement
                .filter(of -> of.number() == OplogRow.Statement.OF_TRANSACTION)
                .isPresent();
        moved = rows.stream().allMatch(row -> row.header().moved());
    }

    /**
     * Returns one entry, or several with the same {@code ts} if the operations exceed the size of a document, or a DDL operation on a time series needs several.
     *
     * @param rows with one entry time, in order; at least one
     */
    static List<RawDocument> of(List<OplogRow> rows, Catalog catalog) {
        OplogEntry entry = new OplogEntry(rows);
        List<RawDocument> operations = new ArrayList<>();
        for (OplogRow row : rows) {
            for (RawDocument operation : OplogOperations.of(row, catalog)) {
                operations.add(row.header()
                        .statement()
                        .filter(of -> of.number() >= 0)
                        .map(of -> new RawBuilder(operation.size() + 16)
                                .elements(operation)
                                .put("stmtId", of.number())
                                .build())
                        .orElse(operation));
            }
        }
        // mongodump must see a rename at the top level, because it cannot dump across one.
        boolean separate = operations.size() == 1
                || (rows.size() == 1 && entry.first.header().kind() == OplogRow.Kind.COMMAND);
        return separate && !entry.transaction
                ? operations.stream()
                        .map(operation -> entry.finish(entry.begin().elements(operation), false))
                        .toList()
                : entry.split(operations);
    }

    private List<RawDocument> split(List<RawDocument> operations) {
        List<RawDocument> parts = new ArrayList<>();
        for (int next = 0; next < operations.size(); ) {
            RawBuilder part = begin().put("op", "c")
                    .put("ns", "admin.$cmd")
                    .openDocument("o")
                    .openArray("applyOps");
            int position = 0;
            do {
                part.put(Integer.toString(position++), operations.get(next++));
            } while (next < operations.size()
                    && part.size() + operations.get(next).size() + ELEMENT_BYTES <= BatchReply.MAX_BYTES);
            part.close();
            if (transaction && next < operations.size()) {
                part.put("partialTxn", true);
            } else if (transaction && !parts.isEmpty()) {
                part.put("count", (long) operations.size());
            }
            part.close();
            if (moved) {
                part.put("fromMigrate", true);
            }
            if (statement.isPresent() && !transaction) {
                part.put("multiOpType", 1); // Tells a retryable batch from a transaction.
            }
            parts.add(finish(part, !parts.isEmpty()));
        }
        return parts;
    }

    private RawBuilder begin() {
        RawBuilder entry = new RawBuilder(512);
        statement.ifPresent(
                of -> entry.put("lsid", SessionIds.withUser(of.lsid())).put("txnNumber", of.txnNumber()));
        return entry;
    }

    private RawDocument finish(RawBuilder entry, boolean continues) {
        BsonTimestamp time = new BsonTimestamp(first.entryTime());
        entry.put("ts", time)
                .put("t", first.term())
                .put("v", FORMAT)
                .put("wall", new BsonDateTime(first.header().wallMillis()));
        if (statement.isPresent()) {
            entry.openDocument("prevOpTime")
                    .put("ts", continues ? time : new BsonTimestamp(0, 0))
                    .put("t", continues ? first.term() : -1L)
                    .close();
        }
        return entry.build();
    }
}
