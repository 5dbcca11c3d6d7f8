package io.ostraka.server.embedded;

import io.ostraka.command.admin.MonitoredProcess;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Gives the command line access to an embedded cluster's processes. Not part of the public API. */
@NullMarked
public final class ClusterProcesses {
    private ClusterProcesses() {}

    /** Returns the running processes, routers first. */
    public static List<MonitoredProcess> of(EmbeddedCluster cluster) {
        return cluster.monitored();
    }
}
