package io.ostraka.acceptance.simulation;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.core.time.Clock;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

/** A {@link World} with three shards and a reliable network. */
public final class SimulatedDeployment implements Deployment {
    private static final List<String> REPLICA_SETS = List.of(CONFIG, "shard0", "shard1", "shard2");
    private static final Duration ELECTION = Duration.ofMillis(500);

    private final World world;
    private final Transport network;

    private boolean hasCluster;

    private SimulatedDeployment(World world, Transport network, boolean hasCluster) {
        this.hasCluster = hasCluster;
        this.network = network;
        this.world = world;
    }

    /** Runs a workload on a thread of a new world. */
    public static void run(long seed, Mutant mutant, boolean asReplicaSet, Consumer<Deployment> workload) {
        Random random = new Random(seed);
        Scheduler scheduler = new Scheduler(random.nextLong());
        LossyNetwork network = new LossyNetwork(scheduler, random.nextLong(), 0, 0);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                WorldFolder folder = new WorldFolder()) {
            scheduler.run(() -> {
                try (World world = new World(
                        scheduler,
                        random,
                        network,
                        folder.path(),
                        resources,
                        mutant,
                        REPLICA_SETS.size() - 1,
                        asReplicaSet ? MemberProcess.Kind.ALONE : MemberProcess.Kind.SHARD,
                        Balancer.Limits.DEFAULT)) {
                    workload.accept(new SimulatedDeployment(world, network, !asReplicaSet));
                }
            });
        }
    }

    @Override
    public boolean isSimulated() {
        return true;
    }

    @Override
    public Clock clock() {
        return world.clock();
    }

    @Override
    public Transport network() {
        return network;
    }

    @Override
    public List<String> routers() {
        return hasCluster ? world.routers() : List.of();
    }

    @Override
    public List<String> replicaSets() {
        return hasCluster ? REPLICA_SETS : List.of(FIRST_SHARD);
    }

    @Override
    public List<MemberProcess> members(String replicaSet) {
        return List.of(world.member(REPLICA_SETS.indexOf(replicaSet)));
    }

    @Override
    public void restart(String replicaSet, int member) {
        world.restartMember(REPLICA_SETS.indexOf(replicaSet));
    }

    @Override
    public void restartRouter(int router) {
        world.restartRouter(router);
    }

    @Override
    public void startCluster() {
        world.configureFirstShard();
        hasCluster = true;
    }

    @Override
    public void stepDown(String replicaSet) {
        if (replicaSet.equals(CONFIG)) {
            world.stepDownConfigServer(ELECTION);
        } else {
            world.stepDown(REPLICA_SETS.indexOf(replicaSet) - 1, ELECTION);
        }
    }
}
