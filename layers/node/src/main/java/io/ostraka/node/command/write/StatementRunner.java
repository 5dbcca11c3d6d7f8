package io.ostraka.node.command.write;

import io.ostraka.command.request.write.UpsertedIdLimit;
import io.ostraka.command.transaction.ParticipantReply;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.crud.Editor;
import io.ostraka.node.session.HeldSession;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.session.StatementRecorder;
import io.ostraka.node.transaction.Transaction;
import io.ostraka.node.transaction.Transactions;
import io.ostraka.node.write.EditOutcome;
import io.ostraka.node.write.WriteError;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Runs update or delete statements in order, at most once per statement ID, and totals their results. Single use. */
final class StatementRunner {
    @FunctionalInterface
    interface Statement {
        /** Runs the statement; {@code recorded} stores its result in the same proposal. */
        EditOutcome run(int index, StatementRecorder recorded);
    }

    /** Runs compatible statements in one proposal. */
    interface Together {
        /** Returns empty for a statement that must run alone. */
        Optional<Editor.One> one(int index);

        /** A statement as the client sent it. */
        RawDocument raw(int index);

        /** See {@link Editor#together}. */
        List<EditOutcome> run(List<Editor.One> statements, StatementRecorder recorded);
    }

    private static final int TOGETHER_MAX = 1_000;
    /** After batching has backed off completely, it is tried again once in this many statements. */
    private static final int BATCHING_RETRY_INTERVAL = 31;

    /** Statements that run together are parsed at once, but a request reserves memory only for its largest. */
    private static final int TOGETHER_BYTES_MAX = 512 << 10;

    private final Function<EditOutcome, RawDocument> result;
    private final Operation operation;
    private final List<RawDocument> upserted = new ArrayList<>();
    private final List<Integer> retried = new ArrayList<>();
    private final List<WriteError> errors = new ArrayList<>();
    private long n;
    private long modified;
    private int done;
    private int upsertedBytes;

    /** The number of statements that ran, if the router must send the others again; otherwise 0. */
    private int processed;

    private Optional<Transaction> transaction = Optional.empty();

    /** Creates a runner; {@code result} builds the {@code {n, nModified?, _id?}} that a retry returns. */
    StatementRunner(Function<EditOutcome, RawDocument> result, Operation operation) {
        this.result = result;
        this.operation = operation;
    }

    /**
     * Runs the statements. Throws if the operation ends, or if the shard version is stale before anything was written.
     */
    void run(
            SessionWriter sessions,
            Transactions transactions,
            int count,
            boolean ordered,
            Statement statement,
            Together together) {
        operation.writes().declareStatements(count);
        transaction = transactions.of(operation);
        boolean unused = sessions.held(operation, session -> {
            forget();
            return all(session, count, ordered, statement, together);
        });
    }

    /** Resets the totals for a new attempt. */
    private void forget() {
        upserted.clear();
        upsertedBytes = 0;
        retried.clear();
        errors.clear();
        n = 0;
        modified = 0;
        done = 0;
        processed = 0;
    }

    /** Returns whether all statements succeeded. */
    private boolean all(HeldSession session, int count, boolean ordered, Statement statement, Together together) {
        int most = operation.isInTransaction() ? 0 : TOGETHER_MAX;
        for (int i = 0; i < count; i++) {
            reserveUpserted();
            show(together.raw(i));
            try {
                int end = groupEnd(i, Math.min(count, i + most), together);
                if (end > i + 1) {
                    List<EditOutcome> outcomes = together(session, i, end, together);
                    for (EditOutcome outcome : outcomes) {
                        add(i++, result.apply(outcome));
                    }
                    if (i == count) {
                        break;
                    }
                    // Backs off when many statements cannot be batched.
                    most = i == end ? TOGETHER_MAX : Math.min(TOGETHER_MAX, Math.max(most / 4, 2 * outcomes.size()));
                    if (i == end) {
                        i--;
                        continue;
                    }
                }
                show(together.raw(i));
                if (transaction.isPresent()) {
                    transaction.get().beginStatement(i);
                }
                add(i, alone(session, i, statement));
                if (most < 2 && i % BATCHING_RETRY_INTERVAL == 0 && !operation.isInTransaction()) {
                    most = 2;
                }
                if (transaction.isPresent() && transaction.get().awaitsRouter(operation)) {
                    processed = i + 1;
                    break;
                }
            } catch (CommandException refused) {
                boolean nothingDone = done == 0 && errors.isEmpty();
                if (WriteReply.endsAll(refused, operation)
                        || refused.code().kind() == ErrorCode.Kind.ROUTING && nothingDone) {
                    throw refused;
                }
                errors.add(new WriteError(i, refused));
                if (transaction.isPresent() ? !transaction.get().survives(refused) : ordered) {
                    break;
                }
                if (isRepeatedByRouter(refused)) {
                    // Later statements can concern the same document, and must not overtake the repetition.
                    processed = i + 1;
                    break;
                }
            }
        }
        return errors.isEmpty();
    }

    private boolean isRepeatedByRouter(CommandException error) {
        return operation.options().shardVersion().isPresent()
                && (error.code() == ErrorCode.WOULD_CHANGE_OWNING_SHARD
                        || error.code().kind() == ErrorCode.Kind.ROUTING);
    }

    /** Writes to the admin database can hold credentials and keys. */
    private void show(RawDocument statement) {
        if (!operation.database().equals("admin")) {
            operation.examined().setStatement(statement);
        }
    }

    private void reserveUpserted() {
        if (upsertedBytes > UpsertedIdLimit.MAX_BYTES) {
            throw ErrorCode.BSON_OBJECT_TOO_LARGE.because(
                    "The update stopped after %d upserts, because their _id values do not fit in a reply. Send smaller batches.",
                    upserted.size());
        }
        if (upsertedBytes > UpsertedIdLimit.EXEMPT_BYTES) {
            operation.memory().holdReply(upsertedBytes);
        }
    }

    private static int groupEnd(int from, int limit, Together together) {
        long bytes = together.raw(from).size();
        for (int end = from + 1; end < limit; end++) {
            bytes += together.raw(end).size();
            if (bytes > TOGETHER_BYTES_MAX) {
                return end;
            }
        }
        return limit;
    }

    private List<EditOutcome> together(HeldSession session, int from, int end, Together together) {
        List<Editor.One> statements = new ArrayList<>();
        for (int i = from; i < end; i++) {
            Optional<Editor.One> one =
                    session.first(operation.options().statement(i)).isPresent() ? Optional.empty() : one(i, together);
            if (one.isEmpty()) {
                break;
            }
            statements.add(one.get());
        }
        return statements.size() < 2
                ? List.of()
                : together.run(
                        statements,
                        new StatementRecorder(
                                session, place -> operation.options().statement(from + place), result));
    }

    /** An invalid statement reports its error when it runs alone. */
    private static Optional<Editor.One> one(int index, Together together) {
        try {
            return together.one(index);
        } catch (CommandException wrong) {
            return Optional.empty();
        }
    }

    /** A command that can still be repeated as a whole waits without its session's lock. A transaction repeats its own statements. */
    private RawDocument alone(HeldSession session, int index, Statement statement) {
        if (operation.isRepeatable() || operation.isInTransaction()) {
            return once(session, index, statement);
        }
        long proposals = operation.writes().proposals();
        return operation.repeatIfRefused(
                () -> operation.writes().proposals() == proposals, () -> once(session, index, statement));
    }

    private RawDocument once(HeldSession session, int index, Statement statement) {
        int number = operation.options().statement(index);
        Optional<RawDocument> first = session.first(number);
        if (first.isPresent()) {
            operation.checkAlive(); // The result can belong to an interrupted proposal of this batch.
            StatementRecorder.checkKind(first.get(), "n");
            retried.add(number);
            return first.get();
        }
        RawDocument answer = result.apply(statement.run(index, StatementRecorder.one(session, number, result)));
        session.idle(number, answer);
        return answer;
    }

    private void add(int index, RawDocument answer) {
        done++;
        n += answer.find("n").int32();
        RawCursor changed = answer.find("nModified");
        modified += changed == null ? 0 : changed.int32();
        RawCursor id = answer.find("_id");
        if (id != null) {
            upserted.add(new RawBuilder().put("index", index).element(id).build());
            upsertedBytes += upserted.getLast().size();
        }
    }

    /** Builds the reply, with {@code nModified} if {@code tellsModified} is set. */
    RawDocument answer(boolean tellsModified) {
        RawBuilder reply = new RawBuilder().put("n", (int) n);
        if (tellsModified) {
            reply.put("nModified", (int) modified);
        }
        if (!upserted.isEmpty()) {
            reply.openArray("upserted");
            for (int i = 0; i < upserted.size(); i++) {
                reply.put(Integer.toString(i), upserted.get(i));
            }
            reply.close();
        }
        if (processed > 0) {
            reply.put(ParticipantReply.PROCESSED, processed);
        }
        WriteReply.retried(reply, retried);
        return WriteReply.finish(reply, errors);
    }
}
