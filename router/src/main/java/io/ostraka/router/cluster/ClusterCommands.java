package io.ostraka.router.cluster;

import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements.Kind;
import io.ostraka.router.cluster.Passed.About;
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
                new Passed(services, "abortMoveCollection", About.COLLECTION, Kind.WRITE, true),
                new Passed(services, "abortReshardCollection", About.COLLECTION, Kind.WRITE, true),
                new Passed(services, "abortUnshardCollection", About.COLLECTION, Kind.WRITE, true),
                new Passed(services, "addShard", About.SOMETHING_ELSE, Kind.WRITE, true),
                new Passed(services, "addShardToZone", About.SOMETHING_ELSE, Kind.WRITE, true),
                new Passed(services, "balancerCollectionStatus", About.COLLECTION, Kind.READ, true),
                new Passed(services, "balancerStart", About.SOMETHING_ELSE, Kind.CONTROL, true),
                new Passed(services, "balancerStatus", About.SOMETHING_ELSE, Kind.READ, true),
                new Passed(services, "balancerStop", About.SOMETHING_ELSE, Kind.CONTROL, true),
                new Passed(services, "cleanupReshardCollection", About.COLLECTION, Kind.WRITE, true),
                new Passed(services, "clearJumboFlag", About.ITS_CHUNKS, Kind.WRITE, true),
                new Passed(services, "commitReshardCollection", About.COLLECTION, Kind.WRITE, true),
                new Passed(services, "commitShardRemoval", About.SOMETHING_ELSE, Kind.WRITE, true),
                new Passed(services, "configureCollectionBalancing", About.ITS_CHUNKS, Kind.WRITE, true),
                new Passed(services, "enableSharding", About.SOMETHING_ELSE, Kind.WRITE, true),
                new Passed(
                        services, "getTransitionToDedicatedConfigServerStatus", About.SOMETHING_ELSE, Kind.READ, true),
                new Passed(services, "getShardMap", About.SOMETHING_ELSE, Kind.READ, true),
                new Passed(services, "listShards", About.SOMETHING_ELSE, Kind.READ, true),
                new Passed(services, "mergeAllChunksOnShard", About.ITS_CHUNKS, Kind.WRITE, true),
                new Passed(services, "mergeChunks", About.ITS_CHUNKS, Kind.WRITE, false),
                new Passed(services, "moveChunk", About.COLLECTION, Kind.WRITE, false),
                new Passed(services, "moveCollection", About.COLLECTION, Kind.WRITE, true),
                new Passed(services, "untrackUnshardedCollection", About.COLLECTION, Kind.WRITE, true),
                new Passed(services, "movePrimary", About.SOMETHING_ELSE, Kind.WRITE, true),
                new Passed(services, "moveRange", About.COLLECTION, Kind.WRITE, false),
                new Passed(services, "refineCollectionShardKey", About.COLLECTION, Kind.WRITE, true),
                new Passed(services, "removeShard", About.SOMETHING_ELSE, Kind.WRITE, true),
                new Passed(services, "removeShardFromZone", About.SOMETHING_ELSE, Kind.WRITE, true),
                new Passed(services, "reshardCollection", About.COLLECTION, Kind.WRITE, true),
                new Passed(services, "setAllowMigrations", About.ITS_CHUNKS, Kind.WRITE, true),
                new Passed(services, "setShardKey", About.COLLECTION, Kind.WRITE, true),
                new Passed(services, "shardCollection", About.COLLECTION, Kind.WRITE, true),
                new Passed(services, "shardDrainingStatus", About.SOMETHING_ELSE, Kind.READ, true),
                new Passed(services, "split", About.ITS_CHUNKS, Kind.WRITE, false),
                new Passed(services, "startShardDraining", About.SOMETHING_ELSE, Kind.WRITE, true),
                new Passed(services, "stopShardDraining", About.SOMETHING_ELSE, Kind.WRITE, true),
                new Passed(services, "transitionFromDedicatedConfigServer", About.SOMETHING_ELSE, Kind.WRITE, true),
                new Passed(services, "transitionToDedicatedConfigServer", About.SOMETHING_ELSE, Kind.WRITE, true),
                new Passed(services, "unshardCollection", About.COLLECTION, Kind.WRITE, true),
                new Passed(services, "updateZoneKeyRange", About.ITS_CHUNKS, Kind.WRITE, true)));
        all.addAll(new RouterCommands(services, client, process, concerns, settings).all());
        all.addAll(new OnAllPrimaries(services).all());
        return List.copyOf(all);
    }
}
