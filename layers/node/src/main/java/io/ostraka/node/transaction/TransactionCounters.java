package io.ostraka.node.transaction;

import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/** Counts a member's transactions for {@code serverStatus}. Thread-safe. */
@NullMarked
final class TransactionCounters {
    private final LongAdder started = new LongAdder();
    private final LongAdder committed = new LongAdder();
    private final LongAdder aborted = new LongAdder();
    private final LongAdder prepared = new LongAdder();
    private final LongAdder preparedCommitted = new LongAdder();
    private final LongAdder preparedAborted = new LongAdder();

    void started() {
        started.increment();
    }

    void committed() {
        committed.increment();
    }

    void aborted() {
        aborted.increment();
    }

    void prepared() {
        prepared.increment();
    }

    /** A prepared one has ended. */
    void decided(boolean commits) {
        (commits ? committed : aborted).increment();
        (commits ? preparedCommitted : preparedAborted).increment();
    }

    /**
     * As {@code serverStatus.transactions}.
     *
     * @param open those that may have further statements
     * @param active those among them that run one
     * @param undecided those that are prepared
     */
    BsonDocument toBson(int open, int active, int undecided) {
        return new BsonDocument("currentActive", new BsonInt64(active))
                .append("currentInactive", new BsonInt64(Math.max(0, open - active) + undecided))
                .append("currentOpen", new BsonInt64(open + undecided))
                .append("currentPrepared", new BsonInt64(undecided))
                .append("totalAborted", new BsonInt64(aborted.sum()))
                .append("totalCommitted", new BsonInt64(committed.sum()))
                .append("totalStarted", new BsonInt64(started.sum()))
                .append("totalPrepared", new BsonInt64(prepared.sum()))
                .append("totalPreparedThenCommitted", new BsonInt64(preparedCommitted.sum()))
                .append("totalPreparedThenAborted", new BsonInt64(preparedAborted.sum()));
    }
}
