package io.ostraka.command.dispatch;

/** The source of users and their privileges. */
public interface UserDirectory extends Permissions {
    /** Allows everything, like a server without {@code --auth}. */
    UserDirectory OPEN = (user, needs, namespace) -> true;
}
