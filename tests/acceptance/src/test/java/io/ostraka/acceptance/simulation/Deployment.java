package io.ostraka.acceptance.simulation;

import io.ostraka.core.time.Clock;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.wire.transport.Transport;
import java.util.List;

/** The processes of a cluster, so that one workload can run in the simulation and on real replica sets. */
public interface Deployment {
    String CONFIG = "config";

    /** Whether waiting takes no real time. Tools with sockets or platform threads cannot run in a simulation. */
    boolean isSimulated();

    Clock clock();

    Transport network();

    List<String> routers();

    /** Returns the names of the replica sets, starting with {@link #CONFIG}. The others start as shards of those names. */
    List<String> replicaSets();

    List<MemberProcess> members(String replicaSet);

    /** Restarts a member at its address. */
    void restart(String replicaSet, int member);

    void restartRouter(int router);

    /** Ends the primary's term, if the replica set can elect another one. */
    void stepDown(String replicaSet);
}
