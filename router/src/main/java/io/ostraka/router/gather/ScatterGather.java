package io.ostraka.router.gather;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.router.remote.Shards;
import io.ostraka.router.remote.Threads;
import io.ostraka.router.target.BroadcastMonitor;
import io.ostraka.router.transaction.RoutedTransaction;
import io.ostraka.router.transaction.RoutedTransactions;
import io.ostraka.wire.replicaset.HedgedReads;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;

/** Sends one request to each shard, all at once, and waits for all answers. */
public final class ScatterGather {
    private final Shards shards;
    private final Threads threads;
    private final RoutedTransactions transactions;
    private final ReadTimes times;
    private final HedgedReads hedging = new HedgedReads();
    private final TargetCounters targets = new TargetCounters();
    private final BroadcastMonitor broadcasts = new BroadcastMonitor();

    public ScatterGather(Shards shards, Threads threads, RoutedTransactions transactions, ReadTimes times) {
        this.transactions = transactions;
        this.times = times;
        this.shards = shards;
        this.threads = threads;
    }

    public ReadTimes times() {
        return times;
    }

    public HedgedReads hedging() {
        return hedging;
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
        if (!operation.isInTransaction()) {
            return send(database, times.forCausalRead(asked, operation), operation);
        }
        RoutedTransaction transaction = transactions.get(operation);
        transaction.chooseTime(asked.size(), times::next);
        List<ShardRequest> statements = asked.stream()
                .map(request -> new ShardRequest(
                        request.shard(),
                        transaction.statementFor(request.shard(), request.command()),
                        request.sequences(),
                        false))
                .toList();
        List<ShardAnswer> answers = send(database, statements, operation);
        for (int i = 0; i < answers.size(); i++) {
            switch (answers.get(i)) {
                case ShardAnswer.Done done -> transaction.onReply(done.shard(), done.reply());
                case ShardAnswer.Failed failed ->
                    transaction.onError(failed.shard(), statements.get(i).command(), failed.error());
            }
        }
        return answers;
    }

    private List<ShardAnswer> send(String database, List<ShardRequest> requests, Operation operation) {
        return threads.all(requests.stream()
                .<Callable<ShardAnswer>>map(request -> () -> one(database, request, operation))
                .toList());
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

    private ShardAnswer one(String database, ShardRequest request, Operation operation) {
        try {
            ReplicaSetClient set = shards.get(request.shard(), operation);
            if (request.read()) {

                ReplicaSetClient.ReadReply answer =
                        set.read(database, request.command(), request.sequences(), hedging, operation);
                return new ShardAnswer.Done(request.shard(), answer.host().map(set::only), answer.reply());
            }
            RawDocument reply =
                    set.run(database, request.command(), request.sequences(), request.repeatable(), operation);
            return new ShardAnswer.Done(request.shard(), Optional.empty(), reply);
        } catch (CommandException failed) {
            if (failed.code() == ErrorCode.HOST_UNREACHABLE) {
                shards.forget(request.shard());
            }

            return new ShardAnswer.Failed(request.shard(), failed);
        }
    }
}
