package io.ostraka.core.operation;

/** A user and their authentication database. The name is empty if unauthenticated. */
public record User(String name, String database) {
    /** A connection that has not authenticated. */
    public static final User NOBODY = new User("", "");

    /** A process of the same cluster. */
    public static final User CLUSTER = new User("__system", "local");
}
