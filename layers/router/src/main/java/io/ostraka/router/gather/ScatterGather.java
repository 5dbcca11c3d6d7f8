package io.ostraka.router.gather;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.error.ErrorLabels;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.router.remote.Shards;
import io.ostraka.router.remote.Threads;
import io.ostraka.router.target.BroadcastMonitor;
import io.ostraka.router.transaction.RoutedTransaction;
import io.ostraka.router.transaction.RoutedTransactions;
import io.ostraka.wire.replicaset.ReadRouting;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Sends one request to each shard, all at once, and waits for all answers. */
public final class ScatterGather {
    /** Long enough for busy shards, because more threads would only add to the load. */
    private static final long PROMPT_REPLY_MILLIS = 100;

    private static final int JOIN_ATTEMPTS = 3;

    private final Shards shards;
    private final Threads threads;
    private final RoutedTransactions transactions;
    private final ReadTimes times;
    private final ShardAdmission admission;
    private final ReadRouting readRouting = new ReadRouting();
    private final TargetCounters targets = new TargetCounters();
    private final BroadcastMonitor broadcasts = new BroadcastMonitor();

    public ScatterGather(
            Shards shards, Threads threads, RoutedTransactions transactions, ReadTimes times, Clock clock) {
        admission = new ShardAdmission(clock);
        this.transactions = transactions;
        this.times = times;
        this.shards = shards;
        this.threads = threads;
    }

    public ReadTimes times() {
        return times;
    }

    public ShardAdmission admission() {
        return admission;
    }

    public ReadRouting readRouting() {
        return readRouting;
    }

    public RoutedTransactions transactions() {
        return transactions;
    }

    /** To how many shards commands went. */
    public TargetCounters targets() {
        return targets;
    }

    public BroadcastMonitor broadcasts() {
        return broadcasts;
    }

    /** The answers in the order of the requests; errors are answers too. */
    public List<ShardAnswer> ask(String database, List<ShardRequest> asked, Operation operation) {
        times.checkReadConcern(operation);
        boolean holdsLocks =
                operation.isInTransaction() && transactions.get(operation).hasParticipants();
        ShardAdmission.Places places;
        try {
            places = admission.await(database, asked, shards.cachedCount() > 1, holdsLocks, operation);
        } catch (CommandException unsent) {
            operation.checkAlive();
            CommandException error = unsent.labelled(ErrorLabels.NOTHING_WRITTEN);
            return asked.stream()
                    .<ShardAnswer>map(request -> new ShardAnswer.Failed(request.shard(), error))
                    .toList();
        }
        try (places) {
            return operation.isInTransaction()
                    ? askInTransaction(database, asked, places, operation)
                    : send(database, asked, places, operation);
        }
    }

    /** Sends writes as {@link #ask} does, and records in the operation whether they may have had an effect. */
    public List<ShardAnswer> write(String database, List<ShardRequest> requests, Operation operation) {
        for (int i = 0; i < requests.size(); i++) {
            operation.proposes();
        }
        List<ShardAnswer> answers = ask(database, requests, operation);
        for (ShardAnswer answer : answers) {
            if (answer instanceof ShardAnswer.Failed(var _, var error) && hadNoEffect(error, operation)) {
                operation.writes().markRejected();
            }
        }
        return answers;
    }

    /** A retryable write may have been sent more than once, so the code of its last error proves nothing. */
    private static boolean hadNoEffect(CommandException error, Operation operation) {
        return error.hadNoEffect()
                || (operation.options().txnNumber().isEmpty()
                        && (StaleRetry.isStale(error) || error.code() == ErrorCode.WOULD_CHANGE_OWNING_SHARD));
    }

    private List<ShardAnswer> askInTransaction(
            String database, List<ShardRequest> asked, ShardAdmission.Places places, Operation operation) {
        RoutedTransaction transaction = transactions.get(operation);
        transaction.chooseTime(asked.size(), times::next);
        List<ShardRequest> statements = new ArrayList<>(asked.size());
        for (ShardRequest request : asked) {
            statements.add(statement(transaction, database, request, operation));
        }
        List<ShardAnswer> answers = new ArrayList<>(send(database, statements, places, operation));
        for (int i = 0; i < answers.size(); i++) {
            // A request that was slow in transit makes writes after the transaction's start look like earlier ones.
            boolean joins = statements.get(i).command().find("startTransaction") != null;
            for (int attempt = 1; joins && attempt < JOIN_ATTEMPTS && isUnverified(answers.get(i)); attempt++) {
                transaction.rejoin(asked.get(i).shard());
                ShardRequest again = statement(transaction, database, asked.get(i), operation);
                answers.set(i, new ShardCall(shards, readRouting, database, again, operation).call());
            }
            if (isUnverified(answers.get(i))) {
                times.distrustClock();
            }
        }
        for (int i = 0; i < answers.size(); i++) {
            switch (answers.get(i)) {
                case ShardAnswer.Done done ->
                    transaction.onReply(
                            done.shard(), database, statements.get(i).command(), done.reply());
                case ShardAnswer.Failed failed ->
                    transaction.onError(failed.shard(), statements.get(i).command(), failed.error());
            }
        }
        return answers;
    }

    private static ShardRequest statement(
            RoutedTransaction transaction, String database, ShardRequest request, Operation operation) {
        long now = operation.deadline().clock().nanos();
        return new ShardRequest(
                request.shard(),
                transaction.statementFor(request.shard(), database, request.command(), now),
                request.sequences(),
                false);
    }

    private static boolean isUnverified(ShardAnswer answer) {
        return answer instanceof ShardAnswer.Failed failed && failed.error().code() == ErrorCode.SNAPSHOT_UNAVAILABLE;
    }

    /**
     * Sends small requests from the calling thread, which also reads the replies if all arrive promptly. That saves four
     * thread wake-ups per shard. Slow and failed requests continue on threads of their own, so that they retry in parallel.
     */
    private List<ShardAnswer> send(
            String database, List<ShardRequest> requests, ShardAdmission.Places places, Operation operation) {
        if (requests.size() == 1) {
            return List.of(places.finished(
                    0, new ShardCall(shards, readRouting, database, requests.getFirst(), operation).call()));
        }
        List<ShardCall> calls = new ArrayList<>(requests.size());
        try {
            boolean prompt = true;
            for (ShardRequest request : requests) {
                calls.add(new ShardCall(shards, readRouting, database, request, operation));
                prompt &= calls.getLast().start();
            }
            Deadline wait = operation.deadline().atMost(PROMPT_REPLY_MILLIS);
            for (int i = 0; prompt && i < calls.size(); i++) {
                prompt = !wait.hasPassed() && calls.get(i).succeedsWithin(wait.nanosLeft());
            }
            IntFunction<ShardAnswer> finish =
                    index -> places.finished(index, calls.get(index).call());
            IntStream indexes = IntStream.range(0, calls.size());
            return prompt
                    ? indexes.mapToObj(finish).toList()
                    : threads.all(indexes.<Callable<ShardAnswer>>mapToObj(index -> () -> finish.apply(index))
                            .toList());
        } finally {
            calls.forEach(ShardCall::close);
        }
    }

    /** The replies in the order of the requests; the first error is thrown, a stale one before others. */
    public List<RawDocument> replies(String database, List<ShardRequest> requests, Operation operation) {
        List<ShardAnswer> answers = ask(database, requests, operation);
        throwStale(answers);
        return answers.stream().map(ShardAnswer::replyOrThrow).toList();
    }

    /** Throws a shard's word that it knows a newer placement: then the other answers mean nothing. */
    public static void throwStale(List<ShardAnswer> answers) {
        for (ShardAnswer answer : answers) {
            if (answer instanceof ShardAnswer.Failed failed && StaleRetry.isStale(failed.error())) {
                throw failed.error();
            }
        }
    }
}
