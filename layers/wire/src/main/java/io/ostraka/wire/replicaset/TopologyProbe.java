package io.ostraka.wire.replicaset;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.replicaset.ReplicaSetTopology.MemberState;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Probes all members in parallel, independently of the deadlines of the operations that wait for it. Thread-safe. */
@NullMarked
final class TopologyProbe {
    /** How long after the start of a probe a router's own locality may reply, and still be preferred by {@code nearest}. */
    private static final long LOCAL_GRACE_MILLIS = 250;

    private final Clock clock;
    private final long startedNanos;
    private final List<CompletableFuture<Optional<MemberState>>> members;
    private final CompletableFuture<ReplicaSetTopology> result;
    private final CompletableFuture<Void> expectedReplies;
    private final Set<String> silent = ConcurrentHashMap.newKeySet();

    /** Starts the probe. Operations do not wait for the {@code knownSilent} members, but use them once they reply. */
    TopologyProbe(ClusterClient client, List<String> hosts, Set<String> knownSilent, Clock clock) {
        this.clock = clock;
        startedNanos = clock.nanos();
        members = hosts.stream()
                .map(host -> CompletableFuture.supplyAsync(
                        () -> probe(client, host), Thread.ofVirtual().name("probe-" + host)::start))
                .toList();
        result = CompletableFuture.allOf(members.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> replied());
        expectedReplies = CompletableFuture.allOf(IntStream.range(0, hosts.size())
                .filter(i -> !knownSilent.contains(hosts.get(i)))
                .mapToObj(members::get)
                .toArray(CompletableFuture<?>[]::new));
    }

    private Optional<MemberState> probe(ClusterClient client, String host) {
        long sent = clock.nanos();
        Optional<MemberState> state = ReplicaSetTopology.probe(client, host, clock);
        if (state.isEmpty() && (clock.nanos() - sent) / 1_000_000 > ReplicaSetTopology.PROBE_TIMEOUT_MILLIS / 2) {
            silent.add(host);
        }
        return state;
    }

    /** Returns the members whose probe failed only after a long wait. */
    Set<String> silent() {
        return Set.copyOf(silent);
    }

    CompletableFuture<ReplicaSetTopology> result() {
        return result;
    }

    /** Returns the members that reply within half of the operation's remaining time, so that a silent one cannot use it up. */
    ReplicaSetTopology await(Operation operation) {
        var _ = operation.waitFor(expectedReplies, operation.deadline().nanosLeft() / 2);
        return replied();
    }

    /** Like {@link #await}, but does not wait for members that are too distant to be chosen for a read. */
    ReplicaSetTopology awaitNear(ReadPreference read, ReadRouting routing, Operation operation) {
        CompletableFuture<MemberState> nearest = firstReply(read::isFirstChoice);
        long start = clock.nanos();
        long limit = operation.deadline().nanosLeft() / 2;
        var _ = operation.waitFor(CompletableFuture.anyOf(nearest, expectedReplies), limit);
        if (!nearest.isDone()) {
            return replied();
        }
        long windowMillis = nearest.join().pingMillis() + routing.latencyWindowMillis();
        var _ = operation.waitFor(expectedReplies, nanosUntil(windowMillis, start, limit));
        if (read.mode() == ReadPreference.Mode.NEAREST && routing.hasLocality()) {
            CompletableFuture<MemberState> local =
                    firstReply(member -> read.isFirstChoice(member) && routing.isLocal(member.tags()));
            var _ = operation.waitFor(
                    CompletableFuture.anyOf(local, expectedReplies), nanosUntil(LOCAL_GRACE_MILLIS, start, limit));
        }
        return replied();
    }

    private CompletableFuture<MemberState> firstReply(Predicate<MemberState> wanted) {
        CompletableFuture<MemberState> first = new CompletableFuture<>();
        for (CompletableFuture<Optional<MemberState>> member : members) {
            var _ = member.thenAccept(state -> state.filter(wanted).ifPresent(first::complete));
        }
        return first;
    }

    /** Returns the time until the probe has this age, within a limit that counts from {@code waitStart}. */
    private long nanosUntil(long ageMillis, long waitStart, long limit) {
        long end = startedNanos + TimeUnit.MILLISECONDS.toNanos(ageMillis);
        return Math.max(0, Math.min(limit, end - waitStart) - (clock.nanos() - waitStart));
    }

    /** Returns the primary as soon as it replies. The wait also ends once {@code unless} completes, or all expected members have replied. */
    Optional<String> awaitPrimary(CompletableFuture<?> unless, Operation operation) {
        CompletableFuture<MemberState> primary = firstReply(MemberState::primary);
        var _ = operation.waitFor(
                CompletableFuture.anyOf(primary, unless, expectedReplies),
                operation.deadline().nanosLeft() / 2);
        return replied().members().stream()
                .filter(MemberState::primary)
                .map(MemberState::host)
                .findFirst();
    }

    private ReplicaSetTopology replied() {
        return new ReplicaSetTopology(
                members.stream()
                        .flatMap(member -> member.getNow(Optional.empty()).stream())
                        .toList(),
                clock.nanos());
    }
}
