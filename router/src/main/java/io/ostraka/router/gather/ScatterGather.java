package io.ostraka.router.gather;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.router.remote.Shards;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;

/** Sends one request to each shard, all at once, and waits for all answers. */
public final class ScatterGather {
    private final Shards shards;
    private final Threads threads;
    private final RoutedTransactions transactions = new RoutedTransactions();
    private final TargetCounters targets = new TargetCounters();

    public ScatterGather(Shards shards, Threads threads) {
        this.shards = shards;
        this.threads = threads;
    }

    /** Which transaction runs on which shard. */
    public RoutedTransactions transactions() {
        return transactions;
    }

    /** To how many shards commands went. */
    public TargetCounters targets() {
        return targets;
    }

    /** The answers in the order of the requests; errors are answers too. */
    public List<ShardAnswer> ask(String database, List<ShardRequest> asked, Operation operation) {
        List<ShardRequest> requests = operation.isInTransaction() ? transactions.bind(asked, operation) : asked;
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
                targets.read(operation);
                ReplicaSetClient.ReadReply answer =
                        set.read(database, request.command(), request.sequences(), operation);
                return new ShardAnswer.Done(request.shard(), answer.host().map(set::only), answer.reply());
            }
            RawDocument reply =
                    set.run(database, request.command(), request.sequences(), request.repeatable(), operation);
            return new ShardAnswer.Done(request.shard(), Optional.empty(), reply);
        } catch (CommandException failed) {
            if (failed.code() == ErrorCode.HOST_UNREACHABLE) {
                shards.forget(request.shard());
            }
            if (operation.isInTransaction() && (StaleRetry.isStale(failed) || isViewAtStart(request, failed))) {
                transactions.mayBeginAnew(operation);
            }
            return new ShardAnswer.Failed(request.shard(), failed);
        }
    }

    /** The transaction was begun where the view is known, which may not be where the documents are. */
    private static boolean isViewAtStart(ShardRequest request, CommandException failed) {
        return failed.code() == ErrorCode.COMMAND_ON_SHARDED_VIEW_NOT_SUPPORTED_ON_MONGOD
                && request.command().find("startTransaction") != null;
    }
}
