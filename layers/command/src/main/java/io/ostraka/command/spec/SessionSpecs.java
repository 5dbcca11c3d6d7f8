package io.ostraka.command.spec;

import static io.ostraka.command.dispatch.CommandRequirements.Kind.CONTROL;
import static io.ostraka.command.dispatch.CommandRequirements.cluster;
import static io.ostraka.command.dispatch.CommandTrait.ENDS_TRANSACTION;

import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import org.jspecify.annotations.NullMarked;

/** Declarations of session and transaction commands. */
@NullMarked
public final class SessionSpecs {
    public static final CommandSpec<Fields> ABORT_TRANSACTION = CommandSpec.of(
                    "abortTransaction",
                    new CommandRequirements("none", CommandRequirements.Scope.AUTHENTICATED, true, false, CONTROL))
            .with(ENDS_TRANSACTION);
    public static final CommandSpec<Fields> COMMIT_TRANSACTION = CommandSpec.of(
                    "commitTransaction",
                    new CommandRequirements("none", CommandRequirements.Scope.AUTHENTICATED, true, false, CONTROL))
            .with(ENDS_TRANSACTION);
    public static final CommandSpec<Fields> END_SESSIONS = CommandSpec.of(
            "endSessions",
            new CommandRequirements("none", CommandRequirements.Scope.AUTHENTICATED, false, false, CONTROL));
    public static final CommandSpec<Fields> KILL_ALL_SESSIONS =
            CommandSpec.of("killAllSessions", cluster("killAnySession", CONTROL));
    public static final CommandSpec<Fields> KILL_ALL_SESSIONS_BY_PATTERN =
            CommandSpec.of("killAllSessionsByPattern", cluster("killAnySession", CONTROL));
    public static final CommandSpec<Fields> KILL_SESSIONS =
            CommandSpec.of("killSessions", cluster("killAnySession", CONTROL));
    public static final CommandSpec<Fields> REFRESH_SESSIONS = CommandSpec.of(
            "refreshSessions",
            new CommandRequirements("none", CommandRequirements.Scope.AUTHENTICATED, false, false, CONTROL));
    public static final CommandSpec<Fields> START_SESSION = CommandSpec.of(
            "startSession",
            new CommandRequirements("none", CommandRequirements.Scope.AUTHENTICATED, false, false, CONTROL));

    private SessionSpecs() {}
}
