package io.ostraka.command.spec;

import static io.ostraka.command.dispatch.CommandRequirements.Kind.CONTROL;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.READ;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.WRITE;
import static io.ostraka.command.dispatch.CommandRequirements.NOTHING;
import static io.ostraka.command.dispatch.CommandRequirements.admin;
import static io.ostraka.command.dispatch.CommandRequirements.database;
import static io.ostraka.command.dispatch.CommandTrait.LOCALHOST_SETUP;

import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Declarations of login, user and role commands. */
@NullMarked
public final class SecuritySpecs {
    public static final CommandSpec<Fields> AUTHENTICATE = CommandSpec.of("authenticate", NOTHING);
    public static final CommandSpec<Fields> LOGOUT = CommandSpec.of("logout", NOTHING);
    public static final CommandSpec<Fields> SASL_CONTINUE = CommandSpec.of("saslContinue", NOTHING);
    public static final CommandSpec<Fields> SASL_START = CommandSpec.of("saslStart", NOTHING);
    public static final CommandSpec<Fields> INVALIDATE_USER_CACHE =
            CommandSpec.of("invalidateUserCache", admin("invalidateUserCache", CONTROL));
    public static final CommandSpec<Fields> LOG_APPLICATION_MESSAGE =
            CommandSpec.of("logApplicationMessage", admin("applicationMessage", CONTROL));
    public static final CommandSpec<Fields> CREATE_USER =
            CommandSpec.of("createUser", database("createUser", WRITE)).with(LOCALHOST_SETUP);
    public static final CommandSpec<Fields> UPDATE_USER =
            CommandSpec.of("updateUser", database("changePassword", WRITE));
    public static final CommandSpec<Fields> DROP_USER = CommandSpec.of("dropUser", database("dropUser", WRITE));
    public static final CommandSpec<Fields> DROP_ALL_USERS_FROM_DATABASE =
            CommandSpec.of("dropAllUsersFromDatabase", database("dropUser", WRITE));
    public static final CommandSpec<Fields> GRANT_ROLES_TO_USER =
            CommandSpec.of("grantRolesToUser", database("grantRole", WRITE));
    public static final CommandSpec<Fields> REVOKE_ROLES_FROM_USER =
            CommandSpec.of("revokeRolesFromUser", database("revokeRole", WRITE));
    public static final CommandSpec<Fields> CREATE_ROLE =
            CommandSpec.of("createRole", database("createRole", WRITE)).with(LOCALHOST_SETUP);
    public static final CommandSpec<Fields> UPDATE_ROLE = CommandSpec.of("updateRole", database("grantRole", WRITE));
    public static final CommandSpec<Fields> DROP_ROLE = CommandSpec.of("dropRole", database("dropRole", WRITE));
    public static final CommandSpec<Fields> DROP_ALL_ROLES_FROM_DATABASE =
            CommandSpec.of("dropAllRolesFromDatabase", database("dropRole", WRITE));
    public static final CommandSpec<Fields> GRANT_ROLES_TO_ROLE =
            CommandSpec.of("grantRolesToRole", database("grantRole", WRITE));
    public static final CommandSpec<Fields> REVOKE_ROLES_FROM_ROLE =
            CommandSpec.of("revokeRolesFromRole", database("revokeRole", WRITE));
    public static final CommandSpec<Fields> GRANT_PRIVILEGES_TO_ROLE =
            CommandSpec.of("grantPrivilegesToRole", database("grantRole", WRITE));
    public static final CommandSpec<Fields> REVOKE_PRIVILEGES_FROM_ROLE =
            CommandSpec.of("revokePrivilegesFromRole", database("revokeRole", WRITE));
    public static final CommandSpec<Fields> MERGE_AUTHZ_COLLECTIONS =
            CommandSpec.of("_mergeAuthzCollections", database("createUser", WRITE));
    public static final CommandSpec<Fields> USERS_INFO = CommandSpec.of("usersInfo", database("viewUser", READ));
    public static final CommandSpec<Fields> ROLES_INFO = CommandSpec.of("rolesInfo", database("viewRole", READ));

    /** The commands that a router forwards to the config servers. */
    public static final List<CommandSpec<Fields>> USER_MANAGEMENT = List.of(
            CREATE_USER,
            UPDATE_USER,
            DROP_USER,
            DROP_ALL_USERS_FROM_DATABASE,
            GRANT_ROLES_TO_USER,
            REVOKE_ROLES_FROM_USER,
            CREATE_ROLE,
            UPDATE_ROLE,
            DROP_ROLE,
            DROP_ALL_ROLES_FROM_DATABASE,
            GRANT_ROLES_TO_ROLE,
            REVOKE_ROLES_FROM_ROLE,
            GRANT_PRIVILEGES_TO_ROLE,
            REVOKE_PRIVILEGES_FROM_ROLE,
            MERGE_AUTHZ_COLLECTIONS,
            USERS_INFO,
            ROLES_INFO);

    private SecuritySpecs() {}
}
