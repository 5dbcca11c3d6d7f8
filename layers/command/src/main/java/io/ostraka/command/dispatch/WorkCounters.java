package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Counts the documents that commands examine, return and write, for {@code serverStatus.metrics}. Thread-safe. */
@NullMarked
public final class WorkCounters {
    private final LongAdder inserted = new LongAdder();
    private final LongAdder updated = new LongAdder();
    private final LongAdder deleted = new LongAdder();
    private final LongAdder returned = new LongAdder();
    private final LongAdder keysExamined = new LongAdder();
    private final LongAdder documentsExamined = new LongAdder();
    private final LongAdder collectionScans = new LongAdder();
    private final LongAdder sorts = new LongAdder();
    private final LongAdder writeConflicts = new LongAdder();
    private final LongAdder timeouts = new LongAdder();
    private final LongAdder writeConcernTimeouts = new LongAdder();

    /** Counts the plans of a finished command, whether it succeeded or not. */
    void examined(Operation operation) {
        OperationStats stats = operation.examined();
        if (!stats.isAny()) {
            return;
        }
        long keys = stats.keys();
        keysExamined.add(keys);
        documentsExamined.add(stats.documents());
        if (!operation.command().equals("getMore")) {
            sorts.add(stats.sorts() ? 1 : 0);
            collectionScans.add(keys == 0 && stats.plan().equals("COLLSCAN") ? 1 : 0);
        }
    }

    void succeeded(Operation operation, RawDocument reply) {
        switch (operation.command()) {
            case "find", "aggregate", "getMore" -> {
                RawDocument cursor = nested(reply.find("cursor"));
                returned.add(size(cursor.find("firstBatch")) + size(cursor.find("nextBatch")));
                return;
            }
            case "insert" -> inserted.add(number(reply, "n"));
            case "delete" -> deleted.add(number(reply, "n"));
            case "update" -> {
                updated.add(number(reply, "nModified"));
                inserted.add(size(reply.find("upserted")));
            }
            case "bulkWrite" -> {
                inserted.add(number(reply, "nInserted") + number(reply, "nUpserted"));
                updated.add(number(reply, "nModified"));
                deleted.add(number(reply, "nDeleted"));
            }
            case "findAndModify" -> findAndModify(reply);
            default -> {}
        }
        if (nested(nested(reply.find("writeConcernError")).find("errInfo")).find("wtimeout") != null) {
            writeConcernTimeouts.increment();
        }
    }

    private void findAndModify(RawDocument reply) {
        RawDocument result = nested(reply.find("lastErrorObject"));
        LongAdder written =
                result.find("updatedExisting") == null ? deleted : result.find("upserted") == null ? updated : inserted;
        written.add(number(result, "n"));
        returned.add(nested(reply.find("value")).isEmpty() ? 0 : 1);
    }

    void failed(CommandException error) {
        if (error.code() == ErrorCode.WRITE_CONFLICT) {
            writeConflicts.increment();
        } else if (error.code() == ErrorCode.MAX_TIME_MS_EXPIRED) {
            timeouts.increment();
        }
    }

    private static RawDocument nested(@Nullable RawCursor field) {
        return field != null && (field.isDocument() || field.isArray()) ? field.document() : RawDocument.EMPTY;
    }

    private static long size(@Nullable RawCursor array) {
        long size = 0;
        for (RawCursor element = nested(array).cursor(); element.next(); ) {
            size++;
        }
        return size;
    }

    private static long number(RawDocument document, String name) {
        RawCursor field = document.find(name);
        return field != null && field.isNumber() ? field.value().asNumber().longValue() : 0;
    }

    /** Returns sections of {@code serverStatus.metrics}. */
    public BsonDocument toBson() {
        return new Document(
                        "document",
                        new Document("deleted", deleted.sum())
                                .append("inserted", inserted.sum())
                                .append("returned", returned.sum())
                                .append("updated", updated.sum()))
                .append(
                        "queryExecutor",
                        new Document("scanned", keysExamined.sum())
                                .append("scannedObjects", documentsExamined.sum())
                                .append("collectionScans", new Document("total", collectionScans.sum())))
                .append(
                        "operation",
                        new Document("scanAndOrder", sorts.sum())
                                .append("writeConflicts", writeConflicts.sum())
                                .append("killedDueToMaxTimeMSExpired", timeouts.sum()))
                .append("getLastError", new Document("wtimeouts", writeConcernTimeouts.sum()))
                .toBsonDocument();
    }
}
