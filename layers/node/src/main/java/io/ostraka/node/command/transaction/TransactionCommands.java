package io.ostraka.node.command.transaction;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.UNAUTHORIZED;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.spec.SessionSpecs;
import io.ostraka.command.transaction.CommitRequests;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.transaction.TransactionEnds;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.bson.BsonBoolean;
import org.bson.BsonTimestamp;

/**
 * The idempotent commands that end transactions.
 *
 * <pre>{ commitTransaction | abortTransaction: 1, lsid, txnNumber, autocommit: false, recoveryToken? }  →  { }
 *{ prepareTransaction: 1, lsid, txnNumber, autocommit: false }  →  { prepareTimestamp }</pre>
 *
 * Prepare, {@code commitTimestamp} and {@code prepared: true} are internal. The commit timestamp is at least the
 * largest prepare timestamp.
 */
public final class TransactionCommands {
    private final TransactionEnds transactionEnds;

    public TransactionCommands(TransactionEnds transactionEnds) {
        this.transactionEnds = transactionEnds;
    }

    public List<Command<?>> all() {
        return List.of(new Commit(), new Abort(), new Prepare());
    }

    private abstract static class End<R> extends DeclaredCommand<R> {
        End(CommandSpec<R> spec) {
            super(spec);
        }

        @Override
        public final boolean inTransactions() {
            return true;
        }

        @Override
        public final RawDocument run(R request, Operation operation) {
            if (operation.options().transaction() != Operation.InTransaction.CONTINUES) {
                throw INVALID_OPTIONS.because(
                        "'%s' must be run within a transaction: with lsid, txnNumber and autocommit: false", name());
            }
            return end(request, operation);
        }

        abstract RawDocument end(R request, Operation operation);
    }

    private final class Commit extends End<Optional<BsonTimestamp>> {
        Commit() {
            super(SessionSpecs.COMMIT_TRANSACTION.withParser(Commit::parseRequest));
        }

        private static Optional<BsonTimestamp> parseRequest(Fields fields) {
            IgnoredOptions.accept(fields, "recoveryToken");
            fields.bool(CommitRequests.CONFIRM_SNAPSHOT, false);
            return fields.timestamp("commitTimestamp");
        }

        @Override
        RawDocument end(Optional<BsonTimestamp> time, Operation operation) {
            if (time.isPresent()) {
                checkOfCluster(operation, "commitTimestamp");
            }
            transactionEnds.commit(
                    time, BsonBoolean.TRUE.equals(operation.request().get(CommitRequests.CONFIRM_SNAPSHOT)), operation);
            return RawDocument.EMPTY;
        }
    }

    private final class Abort extends End<Boolean> {
        Abort() {
            super(SessionSpecs.ABORT_TRANSACTION.withParser(Abort::parseRequest));
        }

        private static Boolean parseRequest(Fields fields) {
            IgnoredOptions.accept(fields, "recoveryToken");
            return fields.bool("prepared", false);
        }

        @Override
        RawDocument end(Boolean decided, Operation operation) {
            if (decided) {
                checkOfCluster(operation, "prepared");
            }
            transactionEnds.abort(decided, operation);
            return RawDocument.EMPTY;
        }
    }

    private final class Prepare extends End<Optional<ShardId>> {
        Prepare() {
            super(CommandSpec.internal(
                    "prepareTransaction",
                    CommandRequirements.Kind.CONTROL,
                    CommitRequests.PrepareRequest::parseCoordinator));
        }

        @Override
        RawDocument end(Optional<ShardId> coordinator, Operation operation) {
            return new RawBuilder(64)
                    .put("prepareTimestamp", transactionEnds.prepare(coordinator, operation))
                    .build();
        }
    }

    private static void checkOfCluster(Operation operation, String field) {
        if (!operation.client().ofCluster()) {
            throw UNAUTHORIZED.because("'%s' is reserved for internal cluster use", field);
        }
    }

    /** Creates an internal command that ends transactions, and so is exempt from admission control. */
    public static <R> Command<R> internal(
            String name, Function<Fields, R> parser, BiFunction<R, Operation, RawDocument> handler) {
        return new End<>(CommandSpec.internal(name, CommandRequirements.Kind.CONTROL, parser)) {

            @Override
            RawDocument end(R request, Operation operation) {
                return handler.apply(request, operation);
            }
        };
    }
}
