package io.ostraka.router.write;

import io.ostraka.command.request.write.UpsertedIdLimit;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.RetainedErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;

/** What a batch has done so far, as the client will be told. */
final class BatchResult {
    private final boolean counts;
    private final TreeMap<Integer, RawDocument> errors = new TreeMap<>();
    private final TreeMap<Integer, RawDocument> upserted = new TreeMap<>();
    private final UpsertedIdLimit upsertedIds = new UpsertedIdLimit();
    private final List<BsonValue> concernErrors = new ArrayList<>();
    private final TreeMap<Integer, BsonValue> retried = new TreeMap<>();
    private long matched;
    private long modified;

    /** @param counts whether {@code nModified} is told */
    BatchResult(boolean counts) {
        this.counts = counts;
    }

    void add(BsonDocument reply) {
        matched += reply.getNumber("n", new BsonInt32(0)).longValue();
        modified += reply.getNumber("nModified", new BsonInt32(0)).longValue();
        if (reply.containsKey("writeConcernError")) {
            concernErrors.add(reply.get("writeConcernError"));
        }
        // The client's own numbers: shards are sent them with their statements.
        reply.getArray("retriedStmtIds", new BsonArray())
                .forEach(statement -> retried.put(statement.asNumber().intValue(), statement));
    }

    void addMatched(long count) {
        matched += count;
    }

    long matched() {
        return matched;
    }

    boolean hasErrors() {
        return !errors.isEmpty();
    }

    void upserted(int index, BsonValue id) {
        upsertedIds.add(id);
        upserted.put(
                index, new RawBuilder(32).put("index", index).put("_id", id).build());
    }

    /** @param error as a shard wrote it */
    void error(int index, BsonDocument error) {
        BsonDocument mine = error.clone();
        mine.put("index", new BsonInt32(index));
        errors.computeIfAbsent(index, _ -> RetainedErrors.encode(mine));
    }

    void error(int index, CommandException error) {
        BsonDocument entry =
                new BsonDocument("index", new BsonInt32(index)).append("code", new BsonInt32(error.number()));
        error.extra().forEach(entry::putIfAbsent);
        error(index, entry.append("errmsg", new BsonString(error.getMessage())));
    }

    /** Whether nothing has been done and nothing has failed. */
    boolean isUntouched() {
        return matched == 0 && errors.isEmpty() && upserted.isEmpty();
    }

    boolean hasError(int index) {
        return errors.containsKey(index);
    }

    RawDocument toReply() {
        RawBuilder reply = new RawBuilder().put("n", number(matched));
        if (counts) {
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
        if (!concernErrors.isEmpty()) {
            reply.put("writeConcernError", concernErrors.getFirst());
        }
        if (!retried.isEmpty()) {
            reply.put("retriedStmtIds", new BsonArray(new ArrayList<>(retried.values())));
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
