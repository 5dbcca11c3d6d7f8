package io.ostraka.wire.replicaset;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.replicaset.ReplicaSetTopology.MemberState;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** Probes all members in parallel, independently of the deadlines of the operations that wait for it. Thread-safe. */
@NullMarked
final class TopologyProbe {
    private final Clock clock;
    private final List<CompletableFuture<Optional<MemberState>>> members;
    private final CompletableFuture<ReplicaSetTopology> result;

    TopologyProbe(ClusterClient client, List<String> hosts, Clock clock) {
        this.clock = clock;
        members = hosts.stream()
                .map(host -> CompletableFuture.supplyAsync(
                        () -> ReplicaSetTopology.probe(client, host, clock),
                        Thread.ofVirtual().name("probe-" + host)::start))
                .toList();
        result = CompletableFuture.allOf(members.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> replied());
    }

    CompletableFuture<ReplicaSetTopology> result() {
        return result;
    }

    /** Returns the members that reply within half of the operation's remaining time, so that a silent one cannot use it up. */
    ReplicaSetTopology await(Operation operation) {
        var _ = operation.waitFor(result, operation.deadline().nanosLeft() / 2);
        return replied();
    }

    private ReplicaSetTopology replied() {
        return new ReplicaSetTopology(
                members.stream()
                        .flatMap(member -> member.getNow(Optional.empty()).stream())
                        .toList(),
                clock.nanos());
    }
}
