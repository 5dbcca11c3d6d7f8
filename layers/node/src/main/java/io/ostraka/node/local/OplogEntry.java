package io.ostraka.node.local;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.collection.CollectionWriter;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonTimestamp;

/**
 * An entry of {@code local.oplog.rs}: one row, or an {@code applyOps} of a batch or transaction.
 */
final class OplogEntry {
    private static final long FORMAT = 2;

    /** The place before the first entry of a transaction. */
    private static final RawDocument NONE_BEFORE =
            RawDocument.of(new BsonDocument("ts", new BsonTimestamp(0, 0)).append("t", new BsonInt64(-1)));

    private OplogEntry() {}

    /** @param rows with one entry time, in order; at least one */
    static RawDocument of(List<OplogRow> rows) {
        OplogRow first = rows.getFirst();
        Optional<OplogRow.Statement> statement = first.header().statement();
        boolean transaction = statement
                .filter(of -> of.number() == OplogRow.Statement.OF_TRANSACTION)
                .isPresent();
        RawBuilder entry = new RawBuilder(512);
        statement.ifPresent(of -> entry.put("lsid", of.lsid()).put("txnNumber", of.txnNumber()));
        if (rows.size() == 1 && !transaction) {
            row(entry, first);
            statement.ifPresent(of -> entry.put("stmtId", of.number()));
        } else {
            together(entry, rows);
            if (rows.stream().allMatch(row -> row.header().moved())) {
                entry.put("fromMigrate", true);
            }
        }
        entry.put("ts", new BsonTimestamp(first.entryTime()))
                .put("t", first.term())
                .put("v", FORMAT)
                .put("wall", new BsonDateTime(first.header().wallMillis()));
        if (statement.isPresent()) {
            entry.put("prevOpTime", NONE_BEFORE);
        }
        return entry.build();
    }

    private static void together(RawBuilder entry, List<OplogRow> rows) {
        RawBuilder operations = new RawBuilder(1_024);
        for (int i = 0; i < rows.size(); i++) {
            RawBuilder operation = new RawBuilder(256);
            row(operation, rows.get(i));
            rows.get(i)
                    .header()
                    .statement()
                    .filter(of -> of.number() >= 0)
                    .ifPresent(of -> operation.put("stmtId", of.number()));
            operations.put(Integer.toString(i), operation.build());
        }
        RawDocument all = operations.build();
        if (all.size() > BatchReply.MAX_BYTES) {
            // No client would take it. Whoever needs it reads a change stream, which tells one document at a time.
            entry.put("op", "n").put("ns", "").openDocument("o");
            entry.put("msg", "A write with " + rows.size() + " changes is too large to be shown as one document")
                    .close();
            return;
        }
        entry.put("op", "c")
                .put("ns", "admin.$cmd")
                .openDocument("o")
                .putArray("applyOps", all)
                .close();
    }

    private static void row(RawBuilder entry, OplogRow row) {
        OplogRow.Header header = row.header();
        entry.put("op", header.kind().letter());
        entry.put("ns", namespace(header));
        header.collection().ifPresent(uuid -> entry.put("ui", new BsonBinary(uuid)));
        switch (header.kind()) {
            case INSERT -> {
                entry.put("o", row.after().orElseThrow());
                header.documentKey().ifPresent(key -> entry.put("o2", key));
            }
            case UPDATE -> {
                RawDocument after = row.after().orElseThrow();
                entry.put(
                        "o",
                        header.update()
                                .map(paths -> UpdateEntry.of(paths, after))
                                .orElse(after));
                header.documentKey().ifPresent(key -> entry.put("o2", key));
            }
            case DELETE -> entry.put("o", header.documentKey().orElse(RawDocument.EMPTY));
            case COMMAND -> {
                RawDocument command = header.command().orElse(RawDocument.EMPTY);
                entry.put("o", command(command));
                RawCursor before = command.find(CollectionWriter.STATE_BEFORE);
                if (before != null) {
                    entry.value("o2", before);
                }
            }
            case NOOP -> entry.put("o", header.command().orElse(RawDocument.EMPTY));
        }
        if (header.moved()) {
            entry.put("fromMigrate", true);
        }
    }

    private static String namespace(OplogRow.Header header) {
        return switch (header.kind()) {
            case COMMAND -> header.namespace().database() + ".$cmd";
            case NOOP -> "";
            default -> header.namespace().toString();
        };
    }

    /** An index stands in its command by its fields. */
    private static RawDocument command(RawDocument command) {
        RawCursor spec = "createIndexes".equals(command.firstName()) ? command.find("spec") : null;
        if (spec != null) {
            return new RawBuilder(256)
                    .put("createIndexes", command.find("createIndexes").string())
                    .elements(spec.document())
                    .build();
        }
        RawBuilder shown = new RawBuilder(command.size());
        RawCursor field = command.cursor();
        while (field.next()) {
            if (!field.nameEquals(CollectionWriter.STATE_BEFORE)) {
                shown.element(field);
            }
        }
        return shown.build();
    }
}
