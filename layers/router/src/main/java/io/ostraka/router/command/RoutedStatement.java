package io.ostraka.router.command;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandDecorator;
import io.ostraka.command.dispatch.CommandTrait;
import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.router.transaction.RoutedTransaction;
import io.ostraka.router.transaction.RoutedTransactions;
import java.util.List;
import java.util.Optional;
import org.bson.BsonNumber;

/** Runs a command as a statement of a transaction. An error aborts all participants; a reply carries the recovery token. */
public final class RoutedStatement<R> implements CommandDecorator<R> {
    private static final int SNAPSHOT_ATTEMPTS = 10;

    private final RoutedTransactions transactions;
    private final Command<R> inner;

    private RoutedStatement(RoutedTransactions transactions, Command<R> inner) {
        this.transactions = transactions;
        this.inner = inner;
    }

    /** The same commands; those that are allowed in transactions run in them. */
    public static List<Command<?>> wrap(RoutedTransactions transactions, List<Command<?>> commands) {
        return commands.stream()
                .<Command<?>>map(command -> wrap(transactions, command))
                .toList();
    }

    private static <R> Command<R> wrap(RoutedTransactions transactions, Command<R> command) {
        return command.is(CommandTrait.TRANSACTION_STATEMENT) ? new RoutedStatement<>(transactions, command) : command;
    }

    @Override
    public Command<R> inner() {
        return inner;
    }

    @Override
    public boolean inTransactions() {
        return true;
    }

    @Override
    public RawDocument run(R request, Operation operation) {
        if (!operation.isInTransaction()) {
            return inner.run(request, operation);
        }
        if (!is(CommandTrait.STATEMENT_ON_ADMIN)) {
            ConfigPassage.rejectInTransaction(operation);
        }
        if (operation.options().writeConcern().isPresent()) {
            throw ErrorCode.INVALID_OPTIONS.because(
                    "writeConcern is not allowed within a multi-statement transaction; specify it on commitTransaction");
        }
        RoutedTransaction transaction = transactions.startOrContinue(operation);
        RawDocument reply = transaction.exclusively(operation, () -> runOrAbort(transaction, request, operation));
        RawBuilder result = new RawBuilder(reply.size() + 64).elements(reply).openDocument("recoveryToken");
        transaction.coordinator().ifPresent(shard -> result.put("recoveryShardId", shard.name()));
        return result.close().build();
    }

    private RawDocument runOrAbort(RoutedTransaction transaction, R request, Operation operation) {
        transaction.checkOpen();
        for (int attempt = 1; ; attempt++) {
            try {
                RawDocument reply = inner.run(request, operation);
                boolean writeError = reply.find("writeErrors") != null
                        || (reply.get("nErrors") instanceof BsonNumber count && count.intValue() > 0);
                Optional<CommandException> failure = transaction.failure();
                if (failure.isPresent()
                        && (!writeError || RetryLabels.isTransient(failure.get().code()))) {
                    throw failure.get();
                }
                if (writeError) {
                    transactions.committer().abortImplicitly(transaction, "writeError");
                }
                return reply;
            } catch (CommandException error) {
                boolean first = operation.options().transaction() == Operation.InTransaction.STARTS;
                if (!first
                        || attempt == SNAPSHOT_ATTEMPTS
                        || !transactions.committer().restart(transaction, error)) {
                    transactions.committer().abortImplicitly(transaction, error.codeName());
                    throw error;
                }
            } catch (RuntimeException | Error unexpected) {
                transactions.committer().abortImplicitly(transaction, "InternalError");
                throw unexpected;
            }
        }
    }
}
