package io.ostraka.command.dispatch;

import io.ostraka.core.operation.User;

/** Authorizes commands for the dispatcher. */
@FunctionalInterface
public interface Permissions {
    /**
     * Whether a user has the required privilege on a database, a collection, or (for an empty namespace) the cluster.
     */
    boolean mayRun(User user, CommandRequirements needs, String namespace);
}
