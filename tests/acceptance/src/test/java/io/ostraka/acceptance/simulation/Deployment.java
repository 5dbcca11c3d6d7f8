package io.ostraka.acceptance.simulation;

import io.ostraka.core.time.Clock;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.wire.transport.Transport;
import java.util.List;

/** The processes of a cluster, so that one workload can run in the simulation and on real replica sets. */
public interface Deployment {
    String CONFIG = "config";
    String FIRST_SHARD = "shard0";

    /** Whether waiting takes no real time. Tools with sockets or platform threads cannot run in a simulation. */
    boolean isSimulated();

    Clock clock();

    Transport network();

    /** Returns the routers' addresses. There are none while the deployment is only the replica set {@link #FIRST_SHARD}. */
    List<String> routers();

    /** Returns the names of the replica sets. Except for {@link #CONFIG}, they are also the names of their shards. */
    List<String> replicaSets();

    List<MemberProcess> members(String replicaSet);

    /** Restarts a member at its address. */
    void restart(String replicaSet, int member);

    void restartRouter(int router);

    /** Starts a cluster without shards beside a deployment that is one replica set. Its members restart as shards from now on. */
    void startCluster();

    /** Ends the primary's term, if the replica set can elect another one. */
    void stepDown(String replicaSet);
}
