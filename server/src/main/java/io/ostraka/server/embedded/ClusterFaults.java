package io.ostraka.server.embedded;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.wire.transport.PartitionedNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Injects faults into an {@link EmbeddedCluster}. A target is a replica set ({@code "shard0"}, {@code "config"}) or one
 * of its members ({@code "shard0/2"}). An unknown target throws {@link IllegalArgumentException}. Thread-safe.
 */
@NullMarked
public final class ClusterFaults {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private record Slot(EmbeddedSet set, int index) {
        MemberProcess process() {
            return set.members().get(index);
        }

        String name() {
            return set.name() + "/" + index;
        }
    }

    private final List<Slot> slots = new ArrayList<>();
    private final Optional<PartitionedNetwork> network;
    private final Clock clock;
    private final UnaryOperator<MemberProcess> reopen;
    private boolean closed;

    ClusterFaults(Optional<PartitionedNetwork> network, Clock clock, UnaryOperator<MemberProcess> reopen) {
        this.network = network;
        this.clock = clock;
        this.reopen = reopen;
    }

    synchronized void add(EmbeddedSet set) {
        IntStream.range(0, set.members().size()).forEach(index -> slots.add(new Slot(set, index)));
    }

    /** Stops the target and keeps its data. A primary does not hand over first. */
    public synchronized void stop(String target) {
        resolve(target).forEach(slot -> slot.process().close());
    }

    /** Stops the target if it is running, and starts it on the same ports. Does not wait for an election. */
    public synchronized void restart(String target) {
        stop(target);
        resolve(target).forEach(slot -> slot.set().replace(slot.index(), reopen.apply(slot.process())));
    }

    /**
     * Waits until a replica set has a primary that reaches a majority, and returns that member as a target.
     *
     * @throws IllegalStateException if no majority is running and connected, or after 60 seconds
     */
    public synchronized String primary(String replicaSet) {
        return awaitPrimary(replicaSet).name();
    }

    /**
     * Makes another member the primary of a replica set, and returns that member as a target.
     *
     * @throws IllegalStateException if the replica set has one member or no majority
     */
    public synchronized String stepDown(String replicaSet) {
        Slot primary = awaitPrimary(replicaSet);
        if (primary.set().members().size() == 1) {
            throw new IllegalStateException(
                    "Cannot step down the only member of " + replicaSet + ". Start the cluster with 3 members.");
        }
        Operation operation = Operation.ofProcess("replSetStepDown", "admin", Deadline.in(clock, TIMEOUT.toMillis()));
        primary.process().member().set().handOver().stepDown(TIMEOUT.toMillis(), 0, false, operation);
        return primary(replicaSet);
    }

    /**
     * Disconnects the targets from the routers and all other members. They still reach each other, and clients can
     * still connect to them directly. Connections across the partition fail at once instead of timing out.
     *
     * @throws IllegalStateException if the cluster was started with {@code withInMemory(false)}
     */
    public synchronized void partition(String... targets) {
        if (targets.length == 0) {
            throw new IllegalArgumentException("A partition needs at least one target.");
        }
        List<String> addresses = Stream.of(targets)
                .flatMap(target -> resolve(target).stream())
                .map(slot -> slot.process().address())
                .toList();
        network.orElseThrow(() -> new IllegalStateException("Partitions need withInMemory(true)."))
                .partition(addresses);
    }

    /** Ends all partitions, starts all stopped members and waits until every replica set has a primary. */
    public synchronized void heal() {
        network.ifPresent(PartitionedNetwork::heal);
        slots.stream().filter(slot -> slot.process().isClosed()).forEach(slot -> restart(slot.name()));
        setNames().forEach(this::awaitPrimary);
    }

    synchronized void close() {
        closed = true;
    }

    private Slot awaitPrimary(String replicaSet) {
        List<Slot> members = resolve(replicaSet);
        if (!setNames().contains(replicaSet)) {
            throw new IllegalArgumentException("'" + replicaSet + "' is a member. Use one of " + setNames() + ".");
        }
        List<Slot> running =
                members.stream().filter(slot -> !slot.process().isClosed()).toList();
        List<Slot> majority = running.stream()
                .filter(slot ->
                        running.stream().filter(other -> canReach(slot, other)).count() > members.size() / 2)
                .toList();
        if (majority.isEmpty()) {
            throw new IllegalStateException(
                    replicaSet + " cannot elect a primary: no majority is running and connected.");
        }
        Deadline deadline = Deadline.in(clock, TIMEOUT.toMillis());
        while (!deadline.hasPassed() && !Thread.currentThread().isInterrupted()) {
            // Just after a partition ends, a deposed primary may not know of its successor yet.
            List<Slot> primaries = majority.stream()
                    .filter(slot -> slot.process().member().isLeader())
                    .toList();
            if (primaries.size() == 1) {
                return primaries.getFirst();
            }
            clock.pause(POLL_INTERVAL.toNanos());
        }
        throw new IllegalStateException("The wait for a primary of " + replicaSet + " timed out or was interrupted.");
    }

    private boolean canReach(Slot from, Slot to) {
        return network.isEmpty()
                || network.get().canReach(from.process().address(), to.process().address());
    }

    private List<String> setNames() {
        return slots.stream().map(slot -> slot.set().name()).distinct().toList();
    }

    private List<Slot> resolve(String target) {
        if (closed) {
            throw new IllegalStateException("The cluster is closed.");
        }
        List<Slot> found = slots.stream()
                .filter(slot -> slot.name().equals(target) || slot.set().name().equals(target))
                .toList();
        if (found.isEmpty()) {
            throw new IllegalArgumentException("Unknown target '" + target + "'. Use one of the replica sets "
                    + setNames() + ", or a member such as " + slots.getLast().name() + ".");
        }
        return found;
    }
}
