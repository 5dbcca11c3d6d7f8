package io.ostraka.router.write;

import io.ostraka.command.request.write.UpsertedIdLimit;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.RetainedErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntUnaryOperator;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Accumulates the counts, upserts and errors of a write batch for the reply to the client. */
@NullMarked
final class BatchResult {
    private final boolean isUpdate;
    private final TreeMap<Integer, RawDocument> errors = new TreeMap<>();
    private final TreeMap<Integer, RawDocument> upserted = new TreeMap<>();
    private final UpsertedIdLimit upsertedIds = new UpsertedIdLimit();
    private final List<BsonValue> writeConcernErrors = new ArrayList<>();
    private final TreeSet<Integer> retried = new TreeSet<>();
    private long matched;
    private long modified;

    /** Creates an empty result. Only the reply to an update has {@code nModified} and {@code upserted}. */
    BatchResult(boolean isUpdate) {
        this.isUpdate = isUpdate;
    }

    /** Adds a reply's counts. The caller decides about its errors. */
    void add(ShardWriteReply reply) {
        matched += reply.matched();
        modified += reply.modified();
        reply.writeConcernError().ifPresent(writeConcernErrors::add);
        retried.addAll(reply.retriedStatements());
    }

    /** Adds a reply's counts and upserts. {@code indexAt} maps a position in the shard's request to the client's batch. */
    void add(ShardWriteReply reply, IntUnaryOperator indexAt) {
        add(reply);
        if (isUpdate) {
            reply.upserts().forEach(upsert -> addUpsert(indexAt.applyAsInt(upsert.position()), upsert.id()));
        }
    }

    long matched() {
        return matched;
    }

    boolean hasErrors() {
        return !errors.isEmpty();
    }

    private void addUpsert(int index, BsonValue id) {
        upsertedIds.add(id);
        upserted.put(
                index, new RawBuilder(32).put("index", index).put("_id", id).build());
    }

    /** Takes a shard's error without decoding it, since memory for that could be refused after the write has run. */
    void error(int index, RawDocument error) {
        if (!errors.containsKey(index)) {
            RawBuilder entry = new RawBuilder(error.size()).put("index", index);
            for (RawCursor field = error.cursor(); field.next(); ) {
                if (!field.nameEquals("index")) {
                    entry.element(field);
                }
            }
            errors.put(index, RetainedErrors.retain(entry.build().compact()));
        }
    }

    void error(int index, CommandException error) {
        BsonDocument entry =
                new BsonDocument("index", new BsonInt32(index)).append("code", new BsonInt32(error.number()));
        error.extra().forEach(entry::putIfAbsent);
        error(index, RawDocument.of(entry.append("errmsg", new BsonString(error.getMessage()))));
    }

    /** Whether no statement has matched, upserted or failed. */
    boolean isUntouched() {
        return matched == 0 && errors.isEmpty() && upserted.isEmpty();
    }

    boolean hasError(int index) {
        return errors.containsKey(index);
    }

    RawDocument toReply() {
        RawBuilder reply = new RawBuilder().put("n", number(matched));
        if (isUpdate) {
            reply.put("nModified", number(modified));
        }
        if (!upserted.isEmpty()) {
            reply.openArray("upserted");
            int position = 0;
            for (RawDocument entry : upserted.values()) {
                reply.put(Integer.toString(position++), entry);
            }
            reply.close();
        }
        if (!errors.isEmpty()) {
            reply.openArray("writeErrors");
            int position = 0;
            for (RawDocument error : errors.values()) {
                reply.put(Integer.toString(position++), error);
            }
            reply.close();
        }
        if (!writeConcernErrors.isEmpty()) {
            reply.put("writeConcernError", writeConcernErrors.getFirst());
        }
        if (!retried.isEmpty()) {
            reply.put(
                    "retriedStmtIds",
                    new BsonArray(retried.stream().map(BsonInt32::new).toList()));
        }
        return reply.build();
    }

    private static BsonValue number(long value) {
        return value <= Integer.MAX_VALUE ? new BsonInt32((int) value) : new BsonInt64(value);
    }

    /** Reports inserts that ran in parallel as if they had stopped at the first error. */
    void stopAtFirstInsertError() {
        if (!errors.isEmpty()) {
            matched = errors.firstKey();
            errors.tailMap(errors.firstKey(), false).clear();
        }
    }
}
