package io.ostraka.command.spec;

import static io.ostraka.command.dispatch.CommandRequirements.Kind.CONTROL;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.READ;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.STATELESS;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.WRITE;
import static io.ostraka.command.dispatch.CommandRequirements.NOTHING;
import static io.ostraka.command.dispatch.CommandRequirements.admin;
import static io.ostraka.command.dispatch.CommandRequirements.database;
import static io.ostraka.command.dispatch.CommandTrait.AUDITED;
import static io.ostraka.command.dispatch.CommandTrait.CROSS_DATABASE_WRITE;
import static io.ostraka.command.dispatch.CommandTrait.LOCALHOST_SETUP;
import static io.ostraka.command.dispatch.CommandTrait.NAMES_NAMESPACE;

import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandRequirements.Scope;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import org.jspecify.annotations.NullMarked;

/** Declarations of sharding commands. */
@NullMarked
public final class ShardingSpecs {
    public static final CommandSpec<Fields> ABORT_MOVE_COLLECTION = CommandSpec.of(
            "abortMoveCollection", admin("moveCollection", WRITE).on(Scope.NAMED_COLLECTION), "abortmovecollection");
    public static final CommandSpec<Fields> ABORT_RESHARD_COLLECTION = CommandSpec.of(
            "abortReshardCollection",
            admin("reshardCollection", WRITE).on(Scope.NAMED_COLLECTION),
            "abortreshardcollection");
    public static final CommandSpec<Fields> ABORT_UNSHARD_COLLECTION = CommandSpec.of(
            "abortUnshardCollection",
            admin("unshardCollection", WRITE).on(Scope.NAMED_COLLECTION),
            "abortunshardcollection");
    /** The part of {@code zoneViolations} that the config servers answer. */
    public static final String ZONE_VIOLATIONS_ON_CONFIG = "_configsvrZoneViolations";

    /** The option of {@code addShard} that copies the shard's users and roles. */
    public static final String ADOPT_USERS = "adoptUsers";

    /** The name under which a router forwards that option. The client command alone is not authorized for it. */
    public static final String ADD_SHARD_WITH_USERS = "_configsvrAddShardWithUsers";

    public static final CommandSpec<Fields> ADD_SHARD =
            CommandSpec.of("addShard", admin("addShard", WRITE), "addshard").with(LOCALHOST_SETUP);
    public static final CommandSpec<Fields> ADD_SHARD_TO_ZONE =
            CommandSpec.of("addShardToZone", admin("enableSharding", WRITE), "addshardtozone");
    public static final CommandSpec<Fields> ANALYZE_SHARD_KEY =
            CommandSpec.of("analyzeShardKey", admin("analyzeShardKey", READ).on(Scope.NAMED_COLLECTION));
    public static final CommandSpec<Fields> BALANCER_COLLECTION_STATUS = CommandSpec.of(
            "balancerCollectionStatus",
            admin("enableSharding", READ).on(Scope.NAMED_COLLECTION),
            "balancercollectionstatus");
    public static final CommandSpec<Fields> BALANCER_START = CommandSpec.of(
                    "balancerStart", admin("update", CONTROL), "balancerstart")
            .with(AUDITED);
    public static final CommandSpec<Fields> BALANCER_STATUS =
            CommandSpec.of("balancerStatus", admin("find", READ), "balancerstatus");
    public static final CommandSpec<Fields> BALANCER_STOP = CommandSpec.of(
                    "balancerStop", admin("update", CONTROL), "balancerstop")
            .with(AUDITED);
    public static final CommandSpec<Fields> CHECK_METADATA_CONSISTENCY =
            CommandSpec.of("checkMetadataConsistency", database("checkMetadataConsistency", READ));
    public static final CommandSpec<Fields> CHECK_SHARDING_INDEX =
            CommandSpec.of("checkShardingIndex", admin("find", READ).on(Scope.NAMED_COLLECTION));
    public static final CommandSpec<Fields> CLEANUP_ORPHANED =
            CommandSpec.of("cleanupOrphaned", admin("cleanupOrphaned", WRITE)).with(NAMES_NAMESPACE);
    public static final CommandSpec<Fields> CLEANUP_RESHARD_COLLECTION = CommandSpec.of(
            "cleanupReshardCollection",
            admin("reshardCollection", WRITE).on(Scope.NAMED_COLLECTION),
            "cleanupreshardcollection");
    public static final CommandSpec<Fields> CLEAR_JUMBO_FLAG = CommandSpec.of(
            "clearJumboFlag", admin("clearJumboFlag", WRITE).on(Scope.NAMED_COLLECTION), "clearjumboflag");
    public static final CommandSpec<Fields> COMMIT_RESHARD_COLLECTION = CommandSpec.of(
            "commitReshardCollection",
            admin("reshardCollection", WRITE).on(Scope.NAMED_COLLECTION),
            "commitreshardcollection");
    public static final CommandSpec<Fields> COMMIT_SHARD_REMOVAL =
            CommandSpec.of("commitShardRemoval", admin("removeShard", WRITE), "commitshardremoval");
    public static final CommandSpec<Fields> CONFIGURE_COLLECTION_BALANCING = CommandSpec.of(
            "configureCollectionBalancing",
            admin("moveChunk", WRITE).on(Scope.NAMED_COLLECTION),
            "configurecollectionbalancing");
    public static final CommandSpec<Fields> CONFIGURE_QUERY_ANALYZER = CommandSpec.of(
            "configureQueryAnalyzer", admin("configureQueryAnalyzer", WRITE).on(Scope.NAMED_COLLECTION));
    public static final CommandSpec<Fields> ENABLE_SHARDING =
            CommandSpec.of("enableSharding", admin("enableSharding", WRITE).on(Scope.NAMED_DATABASE), "enablesharding");
    public static final CommandSpec<Fields> FLUSH_ROUTER_CONFIG = CommandSpec.of(
                    "flushRouterConfig", admin("flushRouterConfig", CONTROL), "flushrouterconfig")
            .with(NAMES_NAMESPACE);
    public static final CommandSpec<Fields> GET_DATABASE_VERSION = CommandSpec.of(
            "getDatabaseVersion", admin("getDatabaseVersion", READ).on(Scope.NAMED_DATABASE));
    public static final CommandSpec<Fields> GET_SHARD_MAP =
            CommandSpec.of("getShardMap", admin("getShardMap", READ), "getshardmap");
    public static final CommandSpec<Fields> GET_SHARD_VERSION =
            CommandSpec.of("getShardVersion", admin("getShardVersion", READ).on(Scope.NAMED_COLLECTION));
    public static final CommandSpec<Fields> GET_TRANSITION_TO_DEDICATED_CONFIG_SERVER_STATUS = CommandSpec.of(
            "getTransitionToDedicatedConfigServerStatus",
            admin("transitionToDedicatedConfigServer", READ),
            "gettransitiontodedicatedconfigserverstatus");
    public static final CommandSpec<Fields> ISDBGRID = CommandSpec.of("isdbgrid", NOTHING.on(Scope.AUTHENTICATED));
    public static final CommandSpec<Fields> LIST_HOSTS = CommandSpec.of("listHosts", admin("listShards", READ));
    public static final CommandSpec<Fields> LIST_SHARDS =
            CommandSpec.of("listShards", admin("listShards", READ), "listshards");
    public static final CommandSpec<Fields> MERGE_ALL_CHUNKS_ON_SHARD = CommandSpec.of(
            "mergeAllChunksOnShard", admin("splitChunk", WRITE).on(Scope.NAMED_COLLECTION), "mergeallchunksonshard");
    public static final CommandSpec<Fields> MERGE_CHUNKS =
            CommandSpec.of("mergeChunks", admin("splitChunk", WRITE).on(Scope.NAMED_COLLECTION), "mergechunks");
    public static final CommandSpec<Fields> MOVE_CHUNK =
            CommandSpec.of("moveChunk", admin("moveChunk", WRITE).on(Scope.NAMED_COLLECTION), "movechunk");
    public static final CommandSpec<Fields> MOVE_COLLECTION = CommandSpec.of(
                    "moveCollection", admin("moveCollection", WRITE).on(Scope.NAMED_COLLECTION), "movecollection")
            .with(CROSS_DATABASE_WRITE);
    public static final CommandSpec<Fields> MOVE_PRIMARY =
            CommandSpec.of("movePrimary", admin("moveChunk", WRITE).on(Scope.NAMED_DATABASE), "moveprimary");
    public static final CommandSpec<Fields> MOVE_RANGE =
            CommandSpec.of("moveRange", admin("moveChunk", WRITE).on(Scope.NAMED_COLLECTION), "moverange");
    public static final CommandSpec<Fields> MOVE_TENANT =
            CommandSpec.of("moveTenant", admin("moveChunk", WRITE).on(Scope.NAMED_DATABASE));
    public static final CommandSpec<Fields> RELEASE_TENANT =
            CommandSpec.of("releaseTenant", admin("moveChunk", WRITE).on(Scope.NAMED_DATABASE));
    public static final CommandSpec<Fields> NETSTAT = CommandSpec.of("netstat", admin("netstat", STATELESS));
    public static final CommandSpec<Fields> REFINE_COLLECTION_SHARD_KEY = CommandSpec.of(
                    "refineCollectionShardKey",
                    admin("refineCollectionShardKey", WRITE).on(Scope.NAMED_COLLECTION),
                    "refinecollectionshardkey")
            .with(CROSS_DATABASE_WRITE);
    public static final CommandSpec<Fields> RECOVER_CLUSTER =
            CommandSpec.of("recoverCluster", admin("replSetConfigure", CommandRequirements.Kind.CONTROL));
    public static final CommandSpec<Fields> REJOIN_CLUSTER =
            CommandSpec.of("rejoinCluster", admin("replSetConfigure", CommandRequirements.Kind.CONTROL));
    public static final CommandSpec<Fields> REMOVE_HOST = CommandSpec.of("removeHost", admin("removeShard", WRITE));
    public static final CommandSpec<Fields> UNBIND_ZONE = CommandSpec.of("unbindZone", admin("removeShard", WRITE));
    public static final CommandSpec<Fields> REMOVE_SHARD =
            CommandSpec.of("removeShard", admin("removeShard", WRITE), "removeshard");
    public static final CommandSpec<Fields> REMOVE_SHARD_FROM_ZONE =
            CommandSpec.of("removeShardFromZone", admin("enableSharding", WRITE), "removeshardfromzone");
    public static final CommandSpec<Fields> FINALIZE_RESHARD_COLLECTION = CommandSpec.of(
            "finalizeReshardCollection", admin("reshardCollection", WRITE).on(Scope.NAMED_COLLECTION));
    public static final CommandSpec<Fields> REVERT_RESHARD_COLLECTION = CommandSpec.of(
                    "revertReshardCollection", admin("reshardCollection", WRITE).on(Scope.NAMED_COLLECTION))
            .with(CROSS_DATABASE_WRITE);
    public static final CommandSpec<Fields> RESHARD_COLLECTION = CommandSpec.of(
                    "reshardCollection",
                    admin("reshardCollection", WRITE).on(Scope.NAMED_COLLECTION),
                    "reshardcollection")
            .with(CROSS_DATABASE_WRITE);
    public static final CommandSpec<Fields> SET_ALLOW_MIGRATIONS = CommandSpec.of(
            "setAllowMigrations", admin("moveChunk", WRITE).on(Scope.NAMED_COLLECTION), "setallowmigrations");
    public static final CommandSpec<Fields> SET_SHARD_KEY = CommandSpec.of(
                    "setShardKey", admin("reshardCollection", WRITE).on(Scope.NAMED_COLLECTION), "setshardkey")
            .with(CROSS_DATABASE_WRITE);
    public static final CommandSpec<Fields> SHARD_COLLECTION = CommandSpec.of(
                    "shardCollection", admin("enableSharding", WRITE).on(Scope.NAMED_COLLECTION), "shardcollection")
            .with(CROSS_DATABASE_WRITE);
    public static final CommandSpec<Fields> SHARD_DRAINING_STATUS =
            CommandSpec.of("shardDrainingStatus", admin("removeShard", READ), "sharddrainingstatus");
    public static final CommandSpec<Fields> SHARDING_STATE =
            CommandSpec.of("shardingState", admin("shardingState", READ));
    public static final CommandSpec<Fields> SPLIT =
            CommandSpec.of("split", admin("splitChunk", WRITE).on(Scope.NAMED_COLLECTION));
    public static final CommandSpec<Fields> SPLIT_VECTOR =
            CommandSpec.of("splitVector", database("splitVector", READ).on(Scope.NAMED_COLLECTION));
    public static final CommandSpec<Fields> START_SHARD_DRAINING =
            CommandSpec.of("startShardDraining", admin("removeShard", WRITE), "startsharddraining");
    public static final CommandSpec<Fields> STOP_SHARD_DRAINING =
            CommandSpec.of("stopShardDraining", admin("removeShard", WRITE), "stopsharddraining");
    public static final CommandSpec<Fields> TRANSITION_FROM_DEDICATED_CONFIG_SERVER = CommandSpec.of(
            "transitionFromDedicatedConfigServer",
            admin("transitionFromDedicatedConfigServer", WRITE),
            "transitionfromdedicatedconfigserver");
    public static final CommandSpec<Fields> TRANSITION_TO_DEDICATED_CONFIG_SERVER = CommandSpec.of(
            "transitionToDedicatedConfigServer",
            admin("transitionToDedicatedConfigServer", WRITE),
            "transitiontodedicatedconfigserver");
    public static final CommandSpec<Fields> UNSHARD_COLLECTION = CommandSpec.of(
                    "unshardCollection",
                    admin("unshardCollection", WRITE).on(Scope.NAMED_COLLECTION),
                    "unshardcollection")
            .with(CROSS_DATABASE_WRITE);
    public static final CommandSpec<Fields> UNTRACK_UNSHARDED_COLLECTION = CommandSpec.of(
                    "untrackUnshardedCollection", admin("internal", WRITE), "untrackunshardedcollection")
            .with(NAMES_NAMESPACE);
    public static final CommandSpec<Fields> UPDATE_ZONE_KEY_RANGE = CommandSpec.of(
                    "updateZoneKeyRange", admin("enableSharding", WRITE), "updatezonekeyrange")
            .with(NAMES_NAMESPACE);

    private ShardingSpecs() {}
}
