package io.ostraka.router.cluster;

import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.router.cluster.ForwardedCommand.Target;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.RulesOfCluster;
import io.ostraka.wire.client.ClusterClient;
import java.util.ArrayList;
import java.util.List;

/** The table of commands about the cluster. */
public final class ClusterCommands {
    private ClusterCommands() {}

    public static List<Command<?>> of(
            ClusterServices services,
            ClusterClient client,
            ProcessInfo process,
            ClusterConcerns concerns,
            RulesOfCluster settings) {
        List<Command<?>> all = new ArrayList<>(List.of(
                new ForwardedCommand(services, ShardingSpecs.ABORT_MOVE_COLLECTION, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.ABORT_RESHARD_COLLECTION, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.ABORT_UNSHARD_COLLECTION, Target.COLLECTION, true),
                new ForwardedAddShard(services),
                new ForwardedCommand(services, ShardingSpecs.ADD_SHARD_TO_ZONE, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.BALANCER_COLLECTION_STATUS, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.BALANCER_START, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.BALANCER_STATUS, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.BALANCER_STOP, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.CLEANUP_RESHARD_COLLECTION, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.CLEAR_JUMBO_FLAG, Target.CHUNKS, true),
                new ForwardedCommand(services, ShardingSpecs.COMMIT_RESHARD_COLLECTION, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.COMMIT_SHARD_REMOVAL, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.CONFIGURE_COLLECTION_BALANCING, Target.CHUNKS, true),
                new ForwardedCommand(services, ShardingSpecs.ENABLE_SHARDING, Target.OTHER, true),
                new ForwardedCommand(
                        services, ShardingSpecs.GET_TRANSITION_TO_DEDICATED_CONFIG_SERVER_STATUS, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.GET_SHARD_MAP, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.LIST_HOSTS, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.LIST_SHARDS, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.MERGE_ALL_CHUNKS_ON_SHARD, Target.CHUNKS, true),
                new ForwardedCommand(services, ShardingSpecs.MERGE_CHUNKS, Target.CHUNKS, false),
                new ForwardedCommand(services, ShardingSpecs.MOVE_CHUNK, Target.MIGRATION, false),
                new ForwardedCommand(services, ShardingSpecs.MOVE_COLLECTION, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.UNTRACK_UNSHARDED_COLLECTION, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.MOVE_PRIMARY, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.MOVE_RANGE, Target.MIGRATION, false),
                new ForwardedCommand(services, ShardingSpecs.REFINE_COLLECTION_SHARD_KEY, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.REMOVE_HOST, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.UNBIND_ZONE, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.REMOVE_SHARD, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.REMOVE_SHARD_FROM_ZONE, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.RESHARD_COLLECTION, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.FINALIZE_RESHARD_COLLECTION, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.REVERT_RESHARD_COLLECTION, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.SET_ALLOW_MIGRATIONS, Target.CHUNKS, true),
                new ForwardedCommand(services, ShardingSpecs.SET_SHARD_KEY, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.SHARD_COLLECTION, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.SHARD_DRAINING_STATUS, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.SPLIT, Target.CHUNKS, false),
                new ForwardedCommand(services, ShardingSpecs.START_SHARD_DRAINING, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.STOP_SHARD_DRAINING, Target.OTHER, true),
                new ForwardedCommand(
                        services, ShardingSpecs.TRANSITION_FROM_DEDICATED_CONFIG_SERVER, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.TRANSITION_TO_DEDICATED_CONFIG_SERVER, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.MOVE_TENANT, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.RELEASE_TENANT, Target.OTHER, true),
                new ForwardedCommand(services, ShardingSpecs.UNSHARD_COLLECTION, Target.COLLECTION, true),
                new ForwardedCommand(services, ShardingSpecs.UPDATE_ZONE_KEY_RANGE, Target.CHUNKS, true)));
        all.addAll(new RouterCommands(services, client, process, concerns, settings).all());
        all.addAll(new OnAllPrimaries(services).all());
        all.addAll(new BackupOnCluster(services).all());
        return List.copyOf(all);
    }
}
