package io.ostraka.command.spec;

import static io.ostraka.command.dispatch.CommandRequirements.Kind.CONTROL;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.STATELESS;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.WRITE;
import static io.ostraka.command.dispatch.CommandRequirements.admin;
import static io.ostraka.command.dispatch.CommandRequirements.read;

import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import org.jspecify.annotations.NullMarked;

/** Declarations of server administration commands. */
@NullMarked
public final class AdminSpecs {
    public static final CommandSpec<Fields> AUTO_COMPACT = CommandSpec.of("autoCompact", admin("compact", CONTROL));
    public static final CommandSpec<Fields> COMPACT = CommandSpec.of("compact", read("compact"));
    public static final CommandSpec<Fields> CONFIGURE_FAIL_POINT =
            CommandSpec.of("configureFailPoint", admin("setParameter", CONTROL));
    public static final CommandSpec<Fields> DROP_CONNECTIONS =
            CommandSpec.of("dropConnections", admin("dropConnections", CONTROL));
    public static final CommandSpec<Fields> FSYNC = CommandSpec.of("fsync", admin("fsync", CONTROL));
    public static final CommandSpec<Fields> FSYNC_UNLOCK = CommandSpec.of("fsyncUnlock", admin("unlock", CONTROL));
    public static final CommandSpec<Fields> GET_CLUSTER_PARAMETER =
            CommandSpec.of("getClusterParameter", admin("getClusterParameter", STATELESS));
    public static final CommandSpec<Fields> GET_DEFAULT_RW_CONCERN =
            CommandSpec.of("getDefaultRWConcern", admin("getDefaultRWConcern", STATELESS));
    public static final CommandSpec<Fields> GET_PARAMETER =
            CommandSpec.of("getParameter", admin("getParameter", STATELESS));
    public static final CommandSpec<Fields> KILL_OP = CommandSpec.of("killOp", admin("killop", CONTROL));
    public static final CommandSpec<Fields> LOG_ROTATE = CommandSpec.of("logRotate", admin("logRotate", CONTROL));
    public static final CommandSpec<Fields> REMOVE_QUERY_SETTINGS =
            CommandSpec.of("removeQuerySettings", admin("querySettings", WRITE));

    public static final CommandSpec<Fields> ROTATE_CERTIFICATES =
            CommandSpec.of("rotateCertificates", admin("rotateCertificates", CONTROL));
    public static final CommandSpec<Fields> SET_CLUSTER_PARAMETER =
            CommandSpec.of("setClusterParameter", admin("setClusterParameter", WRITE));
    public static final CommandSpec<Fields> SET_DEFAULT_RW_CONCERN =
            CommandSpec.of("setDefaultRWConcern", admin("setDefaultRWConcern", WRITE));
    public static final CommandSpec<Fields> SET_FEATURE_COMPATIBILITY_VERSION =
            CommandSpec.of("setFeatureCompatibilityVersion", admin("setFeatureCompatibilityVersion", CONTROL));
    public static final CommandSpec<Fields> SET_PARAMETER =
            CommandSpec.of("setParameter", admin("setParameter", CONTROL));
    public static final CommandSpec<Fields> CONFIGURE_TENANTS = CommandSpec.of(
            "configureTenants", admin("enableSharding", WRITE).on(CommandRequirements.Scope.NAMED_DATABASE));
    public static final CommandSpec<Fields> SET_QUERY_SETTINGS =
            CommandSpec.of("setQuerySettings", admin("querySettings", WRITE));
    public static final CommandSpec<Fields> SET_USER_WRITE_BLOCK_MODE =
            CommandSpec.of("setUserWriteBlockMode", admin("setUserWriteBlockMode", WRITE));
    public static final CommandSpec<Fields> SHUTDOWN = CommandSpec.of("shutdown", admin("shutdown", CONTROL));

    private AdminSpecs() {}
}
