package io.ostraka.command.spec;

import static io.ostraka.command.dispatch.CommandRequirements.Kind.CONTROL;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.READ;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.STATELESS;
import static io.ostraka.command.dispatch.CommandRequirements.NOTHING;
import static io.ostraka.command.dispatch.CommandRequirements.admin;
import static io.ostraka.command.dispatch.CommandRequirements.cluster;
import static io.ostraka.command.dispatch.CommandRequirements.database;
import static io.ostraka.command.dispatch.CommandRequirements.read;
import static io.ostraka.command.dispatch.CommandTrait.AT_SNAPSHOT;
import static io.ostraka.command.dispatch.CommandTrait.NAMES_NAMESPACE;

import io.ostraka.command.dispatch.CommandRequirements.Scope;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.catalog.ValidateMetadataRequest;
import org.jspecify.annotations.NullMarked;

/** Declarations of the handshake and diagnostic commands. */
@NullMarked
public final class DiagnosticSpecs {
    public static final CommandSpec<Fields> BUILD_INFO = CommandSpec.of("buildInfo", NOTHING, "buildinfo");
    public static final CommandSpec<Fields> COLL_STATS = CommandSpec.of("collStats", read("collStats"), "collstats");
    public static final CommandSpec<Fields> CONN_POOL_STATS =
            CommandSpec.of("connPoolStats", cluster("connPoolStats", STATELESS));
    public static final CommandSpec<Fields> CONNECTION_STATUS = CommandSpec.of("connectionStatus", NOTHING);
    public static final CommandSpec<Fields> CURRENT_OP = CommandSpec.of("currentOp", admin("inprog", CONTROL));
    public static final CommandSpec<Fields> DATA_SIZE =
            CommandSpec.of("dataSize", database("find", READ).on(Scope.NAMED_COLLECTION), "datasize");
    public static final CommandSpec<Fields> DB_HASH =
            CommandSpec.of("dbHash", database("dbHash", READ), "dbhash").with(AT_SNAPSHOT);
    public static final CommandSpec<Fields> DB_STATS = CommandSpec.of("dbStats", database("dbStats", READ), "dbstats");
    public static final CommandSpec<Fields> FEATURES = CommandSpec.of("features", NOTHING.on(Scope.AUTHENTICATED));
    public static final CommandSpec<Fields> GET_CMD_LINE_OPTS =
            CommandSpec.of("getCmdLineOpts", admin("getCmdLineOpts", STATELESS));
    public static final CommandSpec<Fields> GET_FREE_MONITORING_STATUS =
            CommandSpec.of("getFreeMonitoringStatus", admin("serverStatus", STATELESS));
    public static final CommandSpec<Fields> GET_LOG = CommandSpec.of("getLog", admin("getLog", STATELESS));
    public static final CommandSpec<Fields> HELLO = CommandSpec.of("hello", NOTHING);
    public static final CommandSpec<Fields> HOST_INFO = CommandSpec.of("hostInfo", cluster("hostInfo", STATELESS));
    public static final CommandSpec<Fields> IS_MASTER = CommandSpec.of("isMaster", NOTHING, "ismaster");
    public static final CommandSpec<Fields> LIST_COMMANDS = CommandSpec.of("listCommands", NOTHING);
    public static final CommandSpec<Fields> LOCK_INFO = CommandSpec.of("lockInfo", admin("serverStatus", STATELESS));
    public static final CommandSpec<Fields> PING = CommandSpec.of("ping", NOTHING);
    public static final CommandSpec<Fields> PROFILE = CommandSpec.of("profile", database("enableProfiler", CONTROL));
    public static final CommandSpec<Fields> SERVER_STATUS =
            CommandSpec.of("serverStatus", cluster("serverStatus", STATELESS));
    public static final CommandSpec<Fields> TOP = CommandSpec.of("top", admin("top", STATELESS));
    public static final CommandSpec<Fields> VALIDATE = CommandSpec.of("validate", read("validate"));
    public static final CommandSpec<ValidateMetadataRequest> VALIDATE_DB_METADATA =
            CommandSpec.of("validateDBMetadata", database("validate", READ)).withParser(ValidateMetadataRequest::parse);
    public static final CommandSpec<Fields> WHATSMYURI = CommandSpec.of("whatsmyuri", NOTHING.on(Scope.AUTHENTICATED));

    public static final CommandSpec<Fields> GET_DIAGNOSTIC_DATA =
            CommandSpec.of("getDiagnosticData", admin("serverStatus", STATELESS));

    // The console's commands reveal key values, as currentOp does, so they require its privilege.
    public static final CommandSpec<Fields> BROADCAST_QUERIES =
            CommandSpec.of("broadcastQueries", admin("inprog", CONTROL));
    public static final CommandSpec<Fields> CHUNK_MAP =
            CommandSpec.of("chunkMap", admin("inprog", CONTROL)).with(NAMES_NAMESPACE);
    public static final CommandSpec<Fields> CLUSTER_TRAFFIC =
            CommandSpec.of("clusterTraffic", admin("inprog", CONTROL));
    public static final CommandSpec<Fields> CLUSTER_OVERVIEW =
            CommandSpec.of("clusterOverview", admin("inprog", CONTROL));
    public static final CommandSpec<Fields> CLUSTER_OPERATIONS =
            CommandSpec.of("clusterOperations", admin("inprog", CONTROL));
    public static final CommandSpec<Fields> CLUSTER_RESOURCES =
            CommandSpec.of("clusterResources", admin("inprog", CONTROL));
    public static final CommandSpec<Fields> LIST_DIRECT_SHARD_CLIENTS =
            CommandSpec.of("listDirectShardClients", admin("inprog", CONTROL));

    public static final CommandSpec<Fields> KEY_HEAT_MAP =
            CommandSpec.of("keyHeatMap", admin("inprog", CONTROL)).with(NAMES_NAMESPACE);
    public static final CommandSpec<Fields> SHARD_KEY_REPORT =
            CommandSpec.of("shardKeyReport", admin("inprog", CONTROL)).with(NAMES_NAMESPACE);

    public static final CommandSpec<Fields> ERASURE_STATUS = CommandSpec.of("erasureStatus", admin("inprog", CONTROL));
    public static final CommandSpec<Fields> ZONE_VIOLATIONS =
            CommandSpec.of("zoneViolations", admin("inprog", CONTROL));

    /** Lists only the databases that the user may read. */
    public static final CommandSpec<Fields> TENANT_STATS =
            CommandSpec.of("tenantStats", admin("none", CONTROL).on(Scope.AUTHENTICATED));

    private DiagnosticSpecs() {}
}
