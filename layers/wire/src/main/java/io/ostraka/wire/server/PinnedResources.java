package io.ostraka.wire.server;

import io.ostraka.core.operation.Connection;
import org.jspecify.annotations.NullMarked;

/** The cursors and the transaction that a load-balanced client can reach only through one connection. */
@NullMarked
public interface PinnedResources {
    /** Whether closing the connection would fail a query or a transaction. Change streams resume, and do not count. */
    boolean areInUse(Connection connection);

    /** Frees the resources of a closed connection. */
    void release(Connection connection);
}
