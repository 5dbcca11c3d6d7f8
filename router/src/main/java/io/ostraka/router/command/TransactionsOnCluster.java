package io.ostraka.router.command;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NO_SUCH_TRANSACTION;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.RoutedTransactions;
import io.ostraka.router.gather.TransactionCounters;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * {@code commitTransaction} and {@code abortTransaction} on a cluster: on the shard the transaction has gone to. Another
 * router than that of its statements learns it from the {@code recoveryToken}. One that touched no shard has nothing to end.
 */
public final class TransactionsOnCluster {
    private final ClusterServices services;

    public TransactionsOnCluster(ClusterServices services) {
        this.services = services;
    }

    public List<Command<?>> all() {
        return List.of(new End("commitTransaction"), new End("abortTransaction"));
    }

    private final class End implements Command<Optional<RawDocument>> {
        private final String name;

        End(String name) {
            this.name = name;
        }

        @Override
        public String name() {
            return name;
        }

        @Override
        public CommandRequirements needs() {
            return new CommandRequirements(
                    "none", CommandRequirements.Scope.NONE, true, false, CommandRequirements.Kind.CONTROL);
        }

        @Override
        public boolean inTransactions() {
            return true;
        }

        @Override
        public Optional<RawDocument> parse(Fields fields) {
            Optional<RawDocument> token = fields.document("recoveryToken");
            return token.filter(given -> fields.nested("recoveryToken", given)
                    .string("recoveryShardId")
                    .isPresent());
        }

        @Override
        public RawDocument run(Optional<RawDocument> token, Operation operation) {
            if (operation.options().transaction() != Operation.InTransaction.CONTINUES) {
                throw INVALID_OPTIONS.because(
                        "'%s' must be run within a transaction: with lsid, txnNumber and autocommit: false", name);
            }
            RoutedTransactions transactions = services.gather().transactions();
            Optional<ShardId> known = transactions.shard(operation);
            Optional<ShardId> shard = known.or(() -> named(token));
            if (shard.isEmpty()) {
                if (transactions.isKnown(operation)) {
                    return counted(TransactionCounters.Commit.NO_SHARDS, () -> RawDocument.EMPTY);
                }
                throw NO_SUCH_TRANSACTION.because(
                        "Transaction with { txnNumber: %d } is not known to this router. Retry the transaction.",
                        operation.options().txnNumber().orElseThrow());
            }
            if (known.isEmpty() && name.equals("commitTransaction")) {
                return counted(TransactionCounters.Commit.WITH_TOKEN, () -> recoverOutcome(shard.get(), operation));
            }
            return counted(TransactionCounters.Commit.SINGLE_SHARD, () -> send(name, shard.get(), operation));
        }

        /**
         * Finds the outcome of a transaction that another router ran. This router cannot know whether all statements
         * arrived, so it aborts a transaction that is still open.
         */
        private RawDocument recoverOutcome(ShardId shard, Operation operation) {
            try {
                send("abortTransaction", shard, operation);
            } catch (CommandException failed) {
                if (failed.code() != ErrorCode.TRANSACTION_COMMITTED) {
                    throw failed;
                }
                // Repeating the commit changes nothing and waits for the write concern.
                return send(name, shard, operation);
            }
            throw NO_SUCH_TRANSACTION.because("Recovering the transaction's outcome found the transaction aborted");
        }

        private RawDocument send(String commandName, ShardId shard, Operation operation) {
            RawBuilder command = new RawBuilder()
                    .put(commandName, 1)
                    .elements(Forward.without(operation.request(), Set.of(name)).build());
            RoutedTransactions.addFields(command, operation);
            operation.proposes();
            return Forward.reply(
                    services.shards().get(shard, operation).run("admin", command.build(), Map.of(), true, operation));
        }

        private RawDocument counted(TransactionCounters.Commit kind, Supplier<RawDocument> ending) {
            TransactionCounters counters = services.gather().transactions().counters();
            if (!name.equals("commitTransaction")) {
                RawDocument reply = ending.get();
                counters.aborted();
                return reply;
            }
            counters.initiated(kind);
            RawDocument reply = ending.get();
            counters.successful(kind);
            return reply;
        }

        private static Optional<ShardId> named(Optional<RawDocument> token) {
            RawCursor shard = token.map(given -> given.find("recoveryShardId")).orElse(null);
            return shard == null ? Optional.empty() : Optional.of(new ShardId(shard.string()));
        }
    }
}
