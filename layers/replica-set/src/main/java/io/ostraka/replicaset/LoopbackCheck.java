package io.ostraka.replicaset;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.wire.transport.HostAddresses;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Rejects a member with a loopback address beside one on another machine, which could never connect to it. */
@NullMarked
final class LoopbackCheck {
    private LoopbackCheck() {}

    static void checkInitial(ReplicaSetConfig config) {
        conflict(config).ifPresent(reason -> {
            throw ErrorCode.INVALID_REPLICA_SET_CONFIG.because("%s", reason);
        });
    }

    /** A configuration that already has the conflict can still be changed. */
    static void checkChange(ReplicaSetConfig present, ReplicaSetConfig next) {
        conflict(next).filter(_ -> conflict(present).isEmpty()).ifPresent(reason -> {
            throw ErrorCode.NEW_REPLICA_SET_CONFIGURATION_INCOMPATIBLE.because("%s", reason);
        });
    }

    private static Optional<String> conflict(ReplicaSetConfig config) {
        List<String> hosts =
                config.members().stream().map(ReplicaSetConfig.Member::host).toList();
        return hosts.stream()
                .filter(HostAddresses::isLoopback)
                .findFirst()
                .flatMap(loopback -> hosts.stream()
                        .filter(HostAddresses::isRemote)
                        .findFirst()
                        .map(remote ->
                                "Either all host names in a replica set configuration must be localhost references, or none must be: "
                                        + remote + " cannot reach " + loopback
                                        + ". Change that member's host to an address that other machines can reach."));
    }
}
