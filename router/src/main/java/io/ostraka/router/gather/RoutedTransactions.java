package io.ostraka.router.gather;

import static io.ostraka.core.error.ErrorCode.NO_SUCH_TRANSACTION;
import static io.ostraka.core.error.ErrorCode.OPERATION_NOT_SUPPORTED_IN_TRANSACTION;
import static io.ostraka.core.error.ErrorCode.TRANSACTION_TOO_OLD;

import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Which shard each client's transaction runs on: the one its first statement went to. A second one is refused until there
 * is a commit in two phases. Remembers one transaction a session; bounded, the sessions used longest ago are forgotten
 * first. Safe for many threads.
 *
 * <p>Drivers repeat for two minutes what is labelled as passing. A refusal seldom is: only a move may have parted what was
 * on one shard when the transaction began. So the first refusal of a session is labelled, and one that follows it is not.
 */
public final class RoutedTransactions {
    private static final int KNOWN_MAX = 100_000;

    private static final class Routed {
        private final long number;
        private final Optional<RawDocument> readConcern;
        private final boolean followsRefused;
        private ShardId shard;
        private boolean begun;
        private boolean refused;

        Routed(long number, Optional<RawDocument> readConcern, boolean followsRefused) {
            this.number = number;
            this.readConcern = readConcern;
            this.followsRefused = followsRefused;
        }
    }

    private final TransactionCounters counters = new TransactionCounters();

    private final Map<RawDocument, Routed> bySession = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<RawDocument, Routed> eldest) {
            return size() > KNOWN_MAX;
        }
    };

    private static RawDocument lsid(Operation operation) {
        return operation.options().lsid().orElseThrow();
    }

    private static long number(Operation operation) {
        return operation.options().txnNumber().orElseThrow();
    }

    /**
     * A statement has arrived.
     *
     * @throws CommandException 225 or 251 where the session is not in that transaction here
     */
    public synchronized void arrive(Operation operation) {
        Routed known = bySession.get(lsid(operation));
        long number = number(operation);
        if (known != null && known.number > number) {
            throw TRANSACTION_TOO_OLD.because(
                    "Cannot continue transaction %d: a newer one with txnNumber %d has already started",
                    number, known.number);
        }
        if (operation.options().transaction() == Operation.InTransaction.STARTS) {
            counters.started();
            bySession.put(
                    lsid(operation),
                    new Routed(number, operation.options().readConcern(), known != null && known.refused));
        } else if (known == null || known.number != number) {
            throw NO_SUCH_TRANSACTION.because(
                    "Transaction with { txnNumber: %d } is not known to this router. Retry the transaction.", number);
        }
    }

    /** What became of them. */
    public TransactionCounters counters() {
        return counters;
    }

    /** Whether statements of the operation's transaction came through this router. */
    public synchronized boolean isKnown(Operation operation) {
        Routed known = bySession.get(lsid(operation));
        return known != null && known.number == number(operation);
    }

    /** The shard an operation's transaction has gone to, if any statement of it has. */
    public synchronized Optional<ShardId> shard(Operation operation) {
        Routed known = bySession.get(lsid(operation));
        return known == null || known.number != number(operation) ? Optional.empty() : Optional.ofNullable(known.shard);
    }

    /**
     * The requests as statements of the transaction.
     *
     * @throws CommandException 263 where they go to more than its shard; labelled if it may help to begin anew
     */
    synchronized List<ShardRequest> bind(List<ShardRequest> requests, Operation operation) {
        Routed routed = bySession.get(lsid(operation));
        List<ShardRequest> bound = new ArrayList<>();
        for (ShardRequest request : requests) {
            if (routed.shard == null) {
                routed.shard = request.shard();
            }
            if (!routed.shard.equals(request.shard())) {
                throw refuse(routed, requests, request.shard());
            }
        }
        for (ShardRequest request : requests) {
            RawBuilder command = new RawBuilder(request.command().size() + 160);
            RawCursor field = request.command().cursor();
            while (field.next()) {
                if (!field.nameEquals("readConcern")) {
                    command.element(field);
                }
            }
            addFields(command, operation);
            if (!routed.begun) {
                routed.begun = true;
                command.put("startTransaction", true);
                routed.readConcern.ifPresent(concern -> command.put("readConcern", concern));
            }
            bound.add(new ShardRequest(request.shard(), command.build(), request.sequences(), false));
        }
        return bound;
    }

    private static CommandException refuse(Routed routed, List<ShardRequest> requests, ShardId second) {
        CommandException refusal = OPERATION_NOT_SUPPORTED_IN_TRANSACTION.because(
                "Transactions across shards are not supported: this transaction uses '%s', and the "
                        + "statement also needs '%s'. Keep related documents on one shard and include the shard key"
                        + " in filters.",
                routed.shard.name(), second.name());
        boolean alone = requests.stream().map(ShardRequest::shard).distinct().count() > 1;
        boolean mayPass = !alone && !routed.followsRefused;
        routed.refused = true;
        if (!routed.begun) {
            routed.shard = null;
        }
        return mayPass ? refusal.labelled(RetryLabels.TRANSIENT) : refusal;
    }

    /** What makes a command a later statement of the operation's transaction. */
    public static void addFields(RawBuilder command, Operation operation) {
        command.put("lsid", lsid(operation)).put("txnNumber", number(operation)).put("autocommit", false);
    }

    /** A shard has refused a statement and ended the transaction there. If it was the first, it may begin anew. */
    synchronized void mayBeginAnew(Operation operation) {
        Routed routed = bySession.get(lsid(operation));
        if (routed != null && operation.options().transaction() == Operation.InTransaction.STARTS) {
            routed.shard = null;
            routed.begun = false;
        }
    }

    /** The session is over. */
    public synchronized void forget(RawDocument lsid) {
        bySession.remove(lsid);
    }
}
