package io.ostraka.command.request.write;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.QueryRules;
import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.command.request.write.BulkWriteRequest.Kind;
import io.ostraka.command.request.write.BulkWriteRequest.Run;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.RetainedErrors;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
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

    public static BulkWriteResults of(
            BulkWriteRequest request, Runner runner, BulkWriteCombiner combiner, Operation operation) {
        BulkWriteResults results = new BulkWriteResults(request, operation);
        operation.writes().declareStatements(request.ops().size());
        List<Run> runs = request.runs(results.stopsAtError());
        if (request.leadingOnly()) {
            var _ = results.combine(runs, combiner);
        } else {
            results.runAll(new BulkWriteQueue(runs, results.stopsAtError()), runner, combiner);
        }
        results.rows.sort(Comparator.comparingInt(row -> row.find("idx").int32()));
        return results;
    }

    private void runAll(BulkWriteQueue queue, Runner runner, BulkWriteCombiner combiner) {
        while (!queue.isEmpty() && !stopped) {
            operation.checkAlive();
            List<Run> offered = operation.isInTransaction() ? List.of() : queue.offer();
            OptionalInt combined = offered.isEmpty() ? OptionalInt.empty() : combine(offered, combiner);
            if (combined.isPresent()) {
                queue.removeCombined(combined.getAsInt());
            } else if (!offered.isEmpty()) {
                queue.markDeclined();
            }
            if (combined.orElse(0) == 0) {
                run(queue.take(), runner);
            }
        }
    }

    /** Returns the number of operations that have run, unless the combiner has declined. */
    private OptionalInt combine(List<Run> runs, BulkWriteCombiner combiner) {
        Namespace namespace = runs.getFirst().namespace();
        if (request.collectionUuids().containsKey(namespace)
                || namespace.isSystem()
                || QueryRules.INTERNAL_DATABASES.contains(namespace.database())) {
            return OptionalInt.empty();
        }
        List<Integer> indexes = new ArrayList<>();
        runs.forEach(run -> indexes.addAll(run.indexes()));
        Operation part = part(operation.command(), withWriteConcern(new RawBuilder()), namespace, indexes);
        Optional<BulkWriteCombiner.Combined> combined = combiner.combine(request, runs, part);
        if (combined.isEmpty()) {
            return OptionalInt.empty();
        }
        concernError = concernError.or(combined.get()::writeConcernError);
        List<BulkWriteCombiner.Result> results = combined.get().results();
        for (int i = 0; i < results.size(); i++) {
            BulkWriteCombiner.Result result = results.get(i);
            Kind kind = request.ops().get(indexes.get(i)).kind();
            count(kind, result.matched(), result.modified(), result.upserted().isPresent() ? 1 : 0);
            if (!request.errorsOnly()) {
                done(indexes.get(i), kind, result);
            }
        }
        return OptionalInt.of(results.size());
    }

    /** A router forwards this body. After one failed wait, later runs need not wait again. */
    private RawDocument withWriteConcern(RawBuilder body) {
        if (concernError.isEmpty()) {
            operation.options().writeConcern().ifPresent(concern -> body.put("writeConcern", concern));
        }
        return body.build();
    }

    private Operation part(String command, RawDocument body, Namespace namespace, List<Integer> indexes) {
        List<Integer> numbers = new ArrayList<>();
        indexes.forEach(index -> numbers.add(operation.options().statement(index)));
        Operation.Options options = operation.options().ofStatements(namespace.database(), numbers);
        return operation.part(
                command, body, request.leadingOnly() ? options.withVersionsOf(operation.options()) : options);
    }

    private void run(Run run, Runner runner) {
        RawDocument words = withWriteConcern(new RawBuilder().elements(request.words(run)));
        Fields fields = BulkWriteRequest.fields(run, words);
        Operation part = part(run.kind().command(), words, run.namespace(), run.indexes());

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
        count(run.kind(), n, number(reply, "nModified"), upserted.size());

        for (int i = 0; i < run.statements().size() && !stopped; i++) {
            if (errors.containsKey(i)) {
                failed(run.indexes().get(i), run.kind(), errors.get(i));
            } else if (!request.errorsOnly()) {
                // Updates and deletes run one at a time when individual results are needed.
                done(
                        run.indexes().get(i),
                        run.kind(),
                        new BulkWriteCombiner.Result(
                                run.kind() == Kind.INSERT ? 1 : (int) n,
                                (int) number(reply, "nModified"),
                                Optional.ofNullable(upserted.get(i))));
            }
        }
    }

    private static long number(BsonDocument reply, String name) {
        return reply.containsKey(name) ? reply.getNumber(name).longValue() : 0;
    }

    private void count(String name, long more) {
        totals.merge(name, more, Long::sum);
    }

    private void count(Kind kind, long matched, long modified, int upserted) {
        switch (kind) {
            case INSERT -> count("nInserted", matched);
            case UPDATE -> {
                count("nMatched", matched - upserted);
                count("nModified", modified);
                count("nUpserted", upserted);
            }
            case DELETE -> count("nDeleted", matched);
        }
    }

    private void done(int index, Kind kind, BulkWriteCombiner.Result result) {
        BsonDocument row = new BsonDocument("ok", new BsonDouble(1)).append("idx", new BsonInt32(index));
        row.append("n", new BsonInt32(result.matched()));
        if (kind == Kind.UPDATE) {
            row.append("nModified", new BsonInt32(result.modified()));
        }
        result.upserted().ifPresent(id -> {
            upsertedIds.add(id);
            row.append("upserted", new BsonDocument("_id", id));
        });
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
        // A router reads only the first batch, and runs the operations again whose results it lacks.
        if (!request.leadingOnly() && (request.batchSize().isPresent() || bytes > SINGLE_BATCH_BYTES)) {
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
