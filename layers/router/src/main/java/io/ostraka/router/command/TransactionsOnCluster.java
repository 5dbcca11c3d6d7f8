package io.ostraka.router.command;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.SessionSpecs;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.transaction.RoutedTransaction;
import io.ostraka.router.transaction.RoutedTransactions;
import io.ostraka.router.transaction.TransactionCommitter;
import java.util.List;
import java.util.Optional;

/** Implements {@code commitTransaction} and {@code abortTransaction}. The {@code recoveryToken} lets any router run them. */
public final class TransactionsOnCluster {
    private final ClusterServices services;

    public TransactionsOnCluster(ClusterServices services) {
        this.services = services;
    }

    public List<Command<?>> all() {
        return List.of(new End(SessionSpecs.COMMIT_TRANSACTION), new End(SessionSpecs.ABORT_TRANSACTION));
    }

    private final class End extends DeclaredCommand<Optional<RawDocument>> {
        End(CommandSpec<Fields> spec) {
            super(spec.withParser(End::recoveryToken));
        }

        @Override
        public boolean inTransactions() {
            return true;
        }

        private static Optional<RawDocument> recoveryToken(Fields fields) {
            Optional<RawDocument> token = fields.document("recoveryToken");
            return token.filter(given -> fields.nested("recoveryToken", given)
                    .string("recoveryShardId")
                    .isPresent());
        }

        @Override
        public RawDocument run(Optional<RawDocument> token, Operation operation) {
            if (operation.options().transaction() != Operation.InTransaction.CONTINUES) {
                throw INVALID_OPTIONS.because(
                        "'%s' must be run within a transaction: with lsid, txnNumber and autocommit: false", name());
            }
            RoutedTransactions transactions = services.gather().transactions();
            TransactionCommitter committer = transactions.committer();
            TransactionId id = TransactionId.of(operation);
            boolean commits = operation.command().equals("commitTransaction");
            Optional<RoutedTransaction> known = transactions.find(id);
            if (known.isPresent()) {
                return known.get()
                        .exclusively(
                                operation,
                                () -> commits
                                        ? committer.commit(known.get(), operation)
                                        : committer.abort(known.get(), operation));
            }
            if (commits && operation.request().find("recoveryToken") == null) {
                throw ErrorCode.location(50940, "Cannot recover the transaction decision without a recoveryToken");
            }
            // A token without a shard belongs to a read-only transaction, which is safe to run again.
            ShardId coordinator = named(token).orElseThrow(id::notFound);
            return commits
                    ? committer.recover(id, coordinator, operation)
                    : committer.abort(id, coordinator, operation);
        }

        private static Optional<ShardId> named(Optional<RawDocument> token) {
            RawCursor shard = token.map(given -> given.find("recoveryShardId")).orElse(null);
            return shard == null ? Optional.empty() : Optional.of(new ShardId(shard.string()));
        }
    }
}
