package io.ostraka.command.request.write;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.command.request.write.BulkWriteRequest.Kind;
import io.ostraka.command.request.write.BulkWriteRequest.Run;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.RetainedErrors;
import io.ostraka.core.operation.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Runs a {@code bulkWrite} as insert, update and delete commands and combines the results. Single use. */
public final class BulkWriteResults {
    /** Runs one insert, update or delete command. */
    @FunctionalInterface
    public interface Runner {
        RawDocument run(Kind kind, Fields fields, Operation part);
    }

    /** Leaves room for the retried statement IDs of a full batch. */
    private static final int SINGLE_BATCH_BYTES = 14 << 20;

    private static final long ELEMENT_BYTES = 8;

    private final BulkWriteRequest request;
    private final Operation operation;
    private final List<RawDocument> rows = new ArrayList<>();
    private final Map<String, Long> totals = new HashMap<>();
    private final TreeSet<Integer> retried = new TreeSet<>();
    private Optional<BsonValue> concernError = Optional.empty();
    private final UpsertedIdLimit upsertedIds = new UpsertedIdLimit();
    private boolean stopped;

    private BulkWriteResults(BulkWriteRequest request, Operation operation) {
        this.request = request;
        this.operation = operation;
    }

    public static BulkWriteResults of(BulkWriteRequest request, Runner runner, Operation operation) {
        BulkWriteResults results = new BulkWriteResults(request, operation);
        operation.writes().declareStatements(request.ops().size());
        for (Run run : request.runs(results.stopsAtError())) {
            operation.checkAlive();
            if (results.stopped) {
                break;
            }
            results.run(run, runner);
        }
        results.rows.sort(Comparator.comparingInt(row -> row.find("idx").int32()));
        return results;
    }

    private void run(Run run, Runner runner) {
        RawBuilder body = new RawBuilder().elements(request.words(run));
        // A router forwards this body. After one failed wait, later runs need not wait again.
        operation
                .options()
                .writeConcern()
                .filter(_ -> concernError.isEmpty())
                .ifPresent(concern -> body.put("writeConcern", concern));
        RawDocument words = body.build();
        Fields fields = new Fields(
                run.kind().command(),
                run.namespace().database(),
                words,
                Map.of(run.kind().field(), run.statements()));
        List<Integer> numbers = new ArrayList<>();
        for (int i = 0; i < run.statements().size(); i++) {
            numbers.add(operation.options().statement(run.indexes().get(i)));
        }
        Operation part = operation.part(
                run.kind().command(),
                words,
                operation.options().ofStatements(run.namespace().database(), numbers));
        BsonDocument reply;
        try {
            reply = runner.run(run.kind(), fields, part).toBson();
        } catch (CommandException failed) {
            boolean ofAll = operation.isInTransaction()
                    ? RetryLabels.isTransient(failed.code())
                    : operation.options().txnNumber().isPresent() && RetryLabels.isRetryable(failed.code());
            if (ofAll
                    || operation.repeatsAfter(failed)
                    || failed.code().kind() != io.ostraka.core.error.ErrorCode.Kind.USER && rows.isEmpty()) {
                throw failed;
            }
            for (int i = 0; i < run.statements().size() && !stopped; i++) {
                BsonDocument error = failed.toReply();
                error.remove("ok");
                failed(
                        run.indexes().get(i),
                        run.kind(),
                        RetainedErrors.encode(error).toBson());
            }
            return;
        }
        took(run, reply);
    }

    private void took(Run run, BsonDocument reply) {
        Map<Integer, BsonDocument> errors = new HashMap<>();
        for (BsonValue each : reply.getArray("writeErrors", new BsonArray())) {
            errors.put(each.asDocument().getNumber("index").intValue(), each.asDocument());
        }
        Map<Integer, BsonValue> upserted = new HashMap<>();
        for (BsonValue each : reply.getArray("upserted", new BsonArray())) {
            upserted.put(
                    each.asDocument().getNumber("index").intValue(),
                    each.asDocument().get("_id"));
        }
        if (reply.containsKey("writeConcernError")) {
            concernError = Optional.of(reply.get("writeConcernError"));
        }
        for (BsonValue number : reply.getArray("retriedStmtIds", new BsonArray())) {
            retried.add(number.asNumber().intValue());
        }
        long n = number(reply, "n");
        switch (run.kind()) {
            case INSERT -> count("nInserted", n);
            case UPDATE -> {
                count("nMatched", n - upserted.size());
                count("nModified", number(reply, "nModified"));
                count("nUpserted", upserted.size());
            }
            case DELETE -> count("nDeleted", n);
        }
        for (int i = 0; i < run.statements().size() && !stopped; i++) {
            if (errors.containsKey(i)) {
                failed(run.indexes().get(i), run.kind(), errors.get(i));
            } else if (!request.errorsOnly()) {
                done(run.indexes().get(i), run.kind(), reply, upserted.get(i));
            }
        }
    }

    private static long number(BsonDocument reply, String name) {
        return reply.containsKey(name) ? reply.getNumber(name).longValue() : 0;
    }

    private void count(String name, long more) {
        totals.merge(name, more, Long::sum);
    }

    private void done(int index, Kind kind, BsonDocument reply, BsonValue upserted) {
        BsonDocument row = new BsonDocument("ok", new BsonDouble(1)).append("idx", new BsonInt32(index));
        // Updates and deletes run one at a time when individual results are needed.
        row.append("n", new BsonInt32(kind == Kind.INSERT ? 1 : (int) number(reply, "n")));
        if (kind == Kind.UPDATE) {
            row.append("nModified", new BsonInt32((int) number(reply, "nModified")));
        }
        if (upserted != null) {
            upsertedIds.add(upserted);
            row.append("upserted", new BsonDocument("_id", upserted));
        }
        rows.add(RawDocument.of(row));
    }

    private void failed(int index, Kind kind, BsonDocument error) {
        BsonDocument row = new BsonDocument("ok", new BsonDouble(0)).append("idx", new BsonInt32(index));
        row.append("n", new BsonInt32(0));
        if (kind == Kind.UPDATE) {
            row.append("nModified", new BsonInt32(0));
        }
        error.forEach((name, value) -> {
            if (!name.equals("index")) {
                row.putIfAbsent(name, value);
            }
        });
        row.putIfAbsent("errmsg", new BsonString("no message"));
        rows.add(RawDocument.of(row));
        count("nErrors", 1);
        stopped = stopsAtError();
    }

    private boolean stopsAtError() {
        return request.ordered() || operation.isInTransaction();
    }

    /**
     * Builds the reply. Results that fit in it need no cursor, for which there may be no room although the writes have taken
     * effect.
     *
     * @param openCursor returns the first batch of the per-operation results
     */
    public RawDocument reply(Function<List<RawDocument>, RawDocument> openCursor) {
        long bytes = rows.stream().mapToLong(row -> row.size() + ELEMENT_BYTES).sum();
        RawBuilder reply = new RawBuilder();
        if (request.batchSize().isPresent() || bytes > SINGLE_BATCH_BYTES) {
            reply.elements(openCursor.apply(rows));
        } else {
            operation.memory().holdReply((int) bytes);
            reply.openDocument("cursor").openArray("firstBatch");
            for (int i = 0; i < rows.size(); i++) {
                reply.put(Integer.toString(i), rows.get(i));
            }
            reply.close().put("id", 0L).put("ns", BulkWriteRequest.NAMESPACE).close();
        }
        for (String name : List.of("nErrors", "nInserted", "nMatched", "nModified", "nUpserted", "nDeleted")) {
            reply.put(name, (int) (long) totals.getOrDefault(name, 0L));
        }
        if (!retried.isEmpty()) {
            reply.put(
                    "retriedStmtIds",
                    new BsonArray(retried.stream().map(BsonInt32::new).toList()));
        }
        concernError.ifPresent(error -> reply.put("writeConcernError", error));
        return reply.build();
    }
}
