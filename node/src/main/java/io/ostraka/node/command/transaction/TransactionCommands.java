package io.ostraka.node.command.transaction;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.UNAUTHORIZED;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.member.Member;
import java.util.List;
import java.util.Optional;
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
    private final Member member;

    public TransactionCommands(Member member) {
        this.member = member;
    }

    public List<Command<?>> all() {
        return List.of(new Commit(), new Abort(), new Prepare());
    }

    private abstract static class End<R> implements Command<R> {
        private final String name;
        private final boolean internal;

        End(String name, boolean internal) {
            this.name = name;
            this.internal = internal;
        }

        @Override
        public final String name() {
            return name;
        }

        @Override
        public final CommandRequirements needs() {
            return internal
                    ? CommandRequirements.internal(CommandRequirements.Kind.CONTROL)
                    : new CommandRequirements(
                            "none", CommandRequirements.Scope.NONE, true, false, CommandRequirements.Kind.CONTROL);
        }

        @Override
        public final boolean inTransactions() {
            return true;
        }

        @Override
        public final RawDocument run(R request, Operation operation) {
            if (operation.options().transaction() != Operation.InTransaction.CONTINUES) {
                throw INVALID_OPTIONS.because(
                        "'%s' must be run within a transaction: with lsid, txnNumber and autocommit: false", name);
            }
            return end(request, operation);
        }

        abstract RawDocument end(R request, Operation operation);
    }

    private final class Commit extends End<Optional<BsonTimestamp>> {
        Commit() {
            super("commitTransaction", false);
        }

        @Override
        public Optional<BsonTimestamp> parse(Fields fields) {
            fields.raw("recoveryToken");
            return fields.timestamp("commitTimestamp");
        }

        @Override
        RawDocument end(Optional<BsonTimestamp> time, Operation operation) {
            if (time.isPresent()) {
                checkOfCluster(operation, "commitTimestamp");
            }
            member.transactionEnds().commit(time, operation);
            return RawDocument.EMPTY;
        }
    }

    private final class Abort extends End<Boolean> {
        Abort() {
            super("abortTransaction", false);
        }

        @Override
        public Boolean parse(Fields fields) {
            fields.raw("recoveryToken");
            return fields.bool("prepared", false);
        }

        @Override
        RawDocument end(Boolean decided, Operation operation) {
            if (decided) {
                checkOfCluster(operation, "prepared");
            }
            member.transactionEnds().abort(decided, operation);
            return RawDocument.EMPTY;
        }
    }

    private final class Prepare extends End<RawDocument> {
        Prepare() {
            super("prepareTransaction", true);
        }

        @Override
        public RawDocument parse(Fields fields) {
            return RawDocument.EMPTY;
        }

        @Override
        RawDocument end(RawDocument request, Operation operation) {
            return new RawBuilder(64)
                    .put("prepareTimestamp", member.transactionEnds().prepare(operation))
                    .build();
        }
    }

    private static void checkOfCluster(Operation operation, String field) {
        if (!operation.client().ofCluster()) {
            throw UNAUTHORIZED.because("'%s' is reserved for internal cluster use", field);
        }
    }
}
