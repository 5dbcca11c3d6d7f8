package io.ostraka.replicaset;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Finds the secondary to which a primary hands over. It polls in parallel, so that a silent member hides no other. */
@NullMarked
final class SuccessorSearch {
    /** How long a round waits for all replies before it chooses among those that have arrived. */
    private static final Duration ROUND = Duration.ofMillis(250);

    private record Candidate(ReplicaSetConfig.Member member, long time, boolean hasHealthyStorage) {}

    private final ReplicaSet set;

    SuccessorSearch(ReplicaSet set) {
        this.set = set;
    }

    /** Returns an electable member that has caught up. Each member can reply once, however short the period is. */
    Optional<UUID> find(long catchUpMillis, Operation operation) {
        return find(_ -> true, catchUpMillis, operation);
    }

    Optional<UUID> find(Predicate<UUID> eligible, long catchUpMillis, Operation operation) {
        long wanted = set.parts().data().time();
        Deadline deadline = Deadline.in(set.parts().clock(), Math.max(1, catchUpMillis));
        StoredConfig known = set.known().orElseThrow(ReplicaSet::notInitialized);
        List<ReplicaSetConfig.Member> members = known.config().members().stream()
                .filter(ReplicaSetConfig.Member::isElectable)
                .filter(member -> !set.parts().self().equals(known.ids().get(member.id())))
                .filter(member -> eligible.test(known.ids().get(member.id())))
                .toList();
        Map<ReplicaSetConfig.Member, CompletableFuture<Optional<Candidate>>> pending = new HashMap<>();
        Set<ReplicaSetConfig.Member> unprobed = new HashSet<>(members);
        while (true) {
            CompletableFuture<?>[] requests = members.stream()
                    .map(member -> pending.computeIfAbsent(member, this::request))
                    .toArray(CompletableFuture<?>[]::new);
            var _ = operation.waitFor(CompletableFuture.allOf(requests), ROUND.toNanos());
            List<Candidate> candidates = new ArrayList<>();
            for (ReplicaSetConfig.Member member : members) {
                var request = pending.get(member);
                if (request != null && request.isDone()) {
                    request.join().ifPresent(candidates::add);
                    pending.keySet().remove(member);
                    unprobed.remove(member);
                }
            }
            Optional<Candidate> best = candidates.stream()
                    .filter(candidate -> Long.compareUnsigned(candidate.time(), wanted) >= 0)
                    .max(Comparator.comparing(Candidate::hasHealthyStorage)
                            .thenComparingDouble(candidate -> candidate.member().priority())
                            .thenComparing(Candidate::time, Long::compareUnsigned));
            if (best.isPresent() || (deadline.hasPassed() && unprobed.isEmpty())) {
                return best.map(candidate -> known.ids().get(candidate.member().id()));
            }
            operation.sleep(Duration.ofNanos(ReplicaSet.LOOK_AGAIN_NANOS));
        }
    }

    private CompletableFuture<Optional<Candidate>> request(ReplicaSetConfig.Member member) {
        return set.monitor()
                .probeAsync(member)
                .thenApply(probe -> probe.filter(
                                found -> found.status().getBoolean("settled").getValue() && !found.isFrozen())
                        .map(found -> new Candidate(member, found.appliedTime(), found.hasHealthyStorage())));
    }
}
