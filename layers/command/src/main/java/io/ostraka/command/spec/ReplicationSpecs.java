package io.ostraka.command.spec;

import static io.ostraka.command.dispatch.CommandRequirements.Kind.CONTROL;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.STATELESS;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.WRITE;
import static io.ostraka.command.dispatch.CommandRequirements.NOTHING;
import static io.ostraka.command.dispatch.CommandRequirements.admin;
import static io.ostraka.command.dispatch.CommandTrait.LOCALHOST_SETUP;

import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import org.jspecify.annotations.NullMarked;

/** Declarations of replica set commands. */
@NullMarked
public final class ReplicationSpecs {
    public static final CommandSpec<Fields> IS_SELF = CommandSpec.of("_isSelf", NOTHING);
    public static final CommandSpec<Fields> APPEND_OPLOG_NOTE =
            CommandSpec.of("appendOplogNote", admin("appendOplogNote", WRITE));
    public static final CommandSpec<Fields> REPL_SET_ABORT_PRIMARY_CATCH_UP =
            CommandSpec.of("replSetAbortPrimaryCatchUp", admin("replSetStateChange", STATELESS));
    public static final CommandSpec<Fields> REPL_SET_FREEZE =
            CommandSpec.of("replSetFreeze", admin("replSetStateChange", CONTROL));
    public static final CommandSpec<Fields> REPL_SET_GET_CONFIG =
            CommandSpec.of("replSetGetConfig", admin("replSetGetConfig", STATELESS));
    public static final CommandSpec<Fields> REPL_SET_GET_RBID =
            CommandSpec.of("replSetGetRBID", admin("internal", STATELESS));
    public static final CommandSpec<Fields> REPL_SET_GET_STATUS = CommandSpec.of(
                    "replSetGetStatus", admin("replSetGetStatus", STATELESS))
            .with(LOCALHOST_SETUP);
    public static final CommandSpec<Fields> REPL_SET_INITIATE = CommandSpec.of(
                    "replSetInitiate", admin("replSetConfigure", CONTROL))
            .with(LOCALHOST_SETUP);
    public static final CommandSpec<Fields> REPL_SET_MAINTENANCE =
            CommandSpec.of("replSetMaintenance", admin("replSetStateChange", STATELESS));
    public static final CommandSpec<Fields> REPL_SET_RECONFIG = CommandSpec.of(
                    "replSetReconfig", admin("replSetConfigure", CONTROL))
            .with(LOCALHOST_SETUP);
    public static final CommandSpec<Fields> REPL_SET_RESIZE_OPLOG =
            CommandSpec.of("replSetResizeOplog", admin("replSetResizeOplog", STATELESS));
    public static final CommandSpec<Fields> REPL_SET_STEP_DOWN =
            CommandSpec.of("replSetStepDown", admin("replSetStateChange", CONTROL));
    public static final CommandSpec<Fields> REPL_SET_STEP_UP =
            CommandSpec.of("replSetStepUp", admin("replSetStateChange", CONTROL));
    public static final CommandSpec<Fields> REPL_SET_SYNC_FROM =
            CommandSpec.of("replSetSyncFrom", admin("replSetStateChange", STATELESS));

    private ReplicationSpecs() {}
}
