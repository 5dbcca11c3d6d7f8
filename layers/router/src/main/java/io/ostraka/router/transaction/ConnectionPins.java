package io.ostraka.router.transaction;

import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.core.operation.Connection;
import io.ostraka.wire.server.PinnedResources;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Finds the cursors and the transaction of a load-balanced connection. Drivers run one transaction at a time on it. */
@NullMarked
public record ConnectionPins(CursorRegistry cursors, TransactionCommitter committer) implements PinnedResources {
    private static final class Latest {
        private volatile Optional<RoutedTransaction> transaction = Optional.empty();
    }

    private static Latest latest(Connection connection) {
        return connection.attachment(Latest.class, Latest::new);
    }

    static void pin(Connection connection, RoutedTransaction transaction) {
        if (connection.isLoadBalanced()) {
            latest(connection).transaction = Optional.of(transaction);
        }
    }

    @Override
    public boolean areInUse(Connection connection) {
        return latest(connection)
                        .transaction
                        .filter(transaction -> transaction.state() == RoutedTransaction.State.OPEN)
                        .isPresent()
                || cursors.openedOn(connection).anyMatch(command -> !RetryLabels.opensChangeStream(command));
    }

    @Override
    public void release(Connection connection) {
        cursors.killOpenedOn(connection);
        latest(connection)
                .transaction
                .ifPresent(transaction -> committer.abortImplicitly(transaction, "ClientDisconnect"));
    }
}
