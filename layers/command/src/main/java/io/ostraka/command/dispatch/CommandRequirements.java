package io.ostraka.command.dispatch;

/**
 * The requirements for running a command.
 *
 * @param action the MongoDB privilege action, such as {@code find}
 * @param scope the resource on which the privilege is needed
 * @param adminOnly whether the command must run on {@code admin}
 * @param internal whether only cluster members may send it
 */
public record CommandRequirements(String action, Scope scope, boolean adminOnly, boolean internal, Kind kind) {
    public enum Scope {
        /** No authentication is required. */
        NONE,
        /** Any authenticated user may run the command. */
        AUTHENTICATED,
        COLLECTION,
        DATABASE,
        /** The collection whose full name is the command's first value. */
        NAMED_COLLECTION,
        /** The database that the command's first value names. */
        NAMED_DATABASE,
        CLUSTER
    }

    public enum Kind {
        /** Reads no stored data and runs in any state, like {@code hello}. */
        STATELESS,
        /** May run on a secondary if the read preference allows it. */
        READ,
        /** Runs only on the primary. */
        WRITE,
        /** Exempt from admission control, like commit, abort and killOp. */
        CONTROL
    }

    /** For commands that need no privilege. */
    public static final CommandRequirements NOTHING =
            new CommandRequirements("none", Scope.NONE, false, false, Kind.STATELESS);

    public static CommandRequirements read(String action) {
        return new CommandRequirements(action, Scope.COLLECTION, false, false, Kind.READ);
    }

    public static CommandRequirements write(String action) {
        return new CommandRequirements(action, Scope.COLLECTION, false, false, Kind.WRITE);
    }

    public static CommandRequirements database(String action, Kind kind) {
        return new CommandRequirements(action, Scope.DATABASE, false, false, kind);
    }

    public static CommandRequirements admin(String action, Kind kind) {
        return new CommandRequirements(action, Scope.CLUSTER, true, false, kind);
    }

    public static CommandRequirements cluster(String action, Kind kind) {
        return new CommandRequirements(action, Scope.CLUSTER, false, false, kind);
    }

    /** For commands between processes of one cluster. */
    public static CommandRequirements internal(Kind kind) {
        return new CommandRequirements("internal", Scope.CLUSTER, false, true, kind);
    }

    /** Returns these requirements with the privilege on another resource. */
    public CommandRequirements on(Scope resource) {
        return new CommandRequirements(action, resource, adminOnly, internal, kind);
    }

    /** Whether the command concerns something other than the database that it is sent to. */
    public boolean isClusterWide() {
        return scope == Scope.CLUSTER || (adminOnly && scope != Scope.AUTHENTICATED);
    }
}
