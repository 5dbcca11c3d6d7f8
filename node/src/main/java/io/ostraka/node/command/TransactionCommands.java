package io.ostraka.node.command;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.UNAUTHORIZED;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.member.Member;
import io.ostraka.wire.command.Command;
import io.ostraka.wire.command.Fields;
import io.ostraka.wire.command.Needs;
import io.ostraka.wire.command.Operation;
import java.util.List;
import java.util.Optional;
import org.bson.BsonTimestamp;

/**
 * How transactions end. All may be sent again, and answer the same.
 *
 * <pre>{ commitTransaction | abortTransaction: 1, lsid, txnNumber, autocommit: false, recoveryToken? }  →  { }
 *{ prepareTransaction: 1, lsid, txnNumber, autocommit: false }  →  { prepareTimestamp }</pre>
 *
 * The second is between processes of one cluster, as are {@code commitTimestamp} of the commit and {@code prepared: true} of
 * the abort, by which who coordinates a transaction of several shards says what became of it: the commit time is at least the
 * greatest of their {@code prepareTimestamp}s.
 */
final class TransactionCommands {
    private final Member member;

    TransactionCommands(Member member) {
        this.member = member;
    }

    List<Command<?>> all() {
        return List.of(new Commit(), new Abort(), new Prepare());
    }

    /** @param <R> the request */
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
        public final Needs needs() {
            return internal
                    ? Needs.internal(Needs.Kind.CONTROL)
                    : new Needs("none", Needs.Scope.NONE, true, false, Needs.Kind.CONTROL);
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
