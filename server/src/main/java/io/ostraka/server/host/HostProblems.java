package io.ostraka.server.host;

import io.ostraka.command.admin.Health;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.time.Clock;
import io.ostraka.replicaset.History;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.sharding.hosts.HostOrders;
import io.ostraka.sharding.hosts.HostReport.Problem;
import io.ostraka.storage.StorageFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operator mistakes that a host has found. Its log and its health report them, because the config servers may be among the
 * replica sets that have stopped, and so does {@code listHosts}. Thread-safe, with one task that calls {@link #refresh}.
 */
@NullMarked
final class HostProblems {
    static final String OTHER_CLUSTER = "otherCluster";
    static final String COPY = "hostCopy";
    static final String DIVERGED = "historiesDiverged";
    static final String OUTDATED = "outdatedMember";
    static final String LOST_WRITES = "lostWrites";
    static final List<String> CODES = List.of(OTHER_CLUSTER, COPY, DIVERGED, OUTDATED, LOST_WRITES);

    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    private static final String RUNBOOK = " See docs/runbooks/outdated-host.md.";

    /** Exceeds the time in which a host asks each of a hundred others. */
    private static final long RECENT_MILLIS = Duration.ofMinutes(2).toMillis();

    private static final long LOST_WRITES_MILLIS = Duration.ofDays(1).toMillis();

    /** A member that lags is outdated too during an election, and most disputes end in one round. */
    private static final long GRACE_MILLIS = 3_000;

    private record Gone(History history, Deadline shownUntil) {}

    private final Host host;
    private final Clock clock;
    private final Map<String, Deadline> otherClusters = new ConcurrentHashMap<>();
    private final Map<Problem, Deadline> outdatedElsewhere = new ConcurrentHashMap<>();
    private final Map<String, Gone> gone = new ConcurrentHashMap<>();
    private volatile @Nullable Deadline copyRuns;
    private volatile List<Problem> current = List.of();
    private Map<Problem, Deadline> found = Map.of();

    HostProblems(Host host) {
        this.host = host;
        clock = host.settings().clock();
    }

    void noteOtherCluster(String otherHost) {
        otherClusters.put(otherHost, Deadline.in(clock, RECENT_MILLIS));
    }

    void noteOwnCluster(String otherHost) {
        otherClusters.remove(otherHost);
    }

    /** Records a member of the previous release, which cannot find out by itself that it is outdated. */
    void noteOutdated(String set, String member) {
        Problem problem = new Problem(
                OUTDATED,
                "The member of " + set + " at " + member + " is outdated",
                "It is treated as absent, but its own host still uses it. Upgrade that host." + RUNBOOK);
        outdatedElsewhere.put(problem, Deadline.in(clock, 5 * GRACE_MILLIS));
    }

    void noteCopy() {
        copyRuns = Deadline.in(clock, 3 * GRACE_MILLIS);
    }

    /** Records that no host could be found that still has a history. */
    void noteGone(String set, History history) {
        gone.put(set, new Gone(history, Deadline.in(clock, LOST_WRITES_MILLIS)));
    }

    boolean hasMetOtherCluster() {
        return !otherClusters.isEmpty();
    }

    List<Problem> list() {
        return current;
    }

    Optional<Health.Problem> warning(String code) {
        List<String> messages = new ArrayList<>();
        for (Problem problem : current) {
            if (problem.code().equals(code)) {
                messages.add(problem.title() + ". " + problem.detail());
            }
        }
        return messages.isEmpty()
                ? Optional.empty()
                : Optional.of(Health.Problem.warning(code, String.join(" ", messages)));
    }

    void refresh() {
        Map<Problem, Deadline> next = new HashMap<>();
        List<Problem> lasting = new ArrayList<>();
        for (Problem problem : find()) {
            boolean canPass = problem.code().equals(DIVERGED) || problem.code().equals(OUTDATED);
            Deadline shownFrom = found.getOrDefault(
                    problem, Deadline.in(clock, problem.code().equals(OUTDATED) ? 3 * GRACE_MILLIS : GRACE_MILLIS));
            next.put(problem, shownFrom);
            if (!canPass || shownFrom.hasPassed()) {
                lasting.add(problem);
                if (!current.contains(problem)) {
                    LogEvent.log(LOG.atError(), 20_013_701, "{problem}. {detail}", problem.title(), problem.detail());
                }
            }
        }
        found = next;
        current = List.copyOf(lasting);
    }

    private List<Problem> find() {
        String address = host.settings().address();
        List<Problem> problems = new ArrayList<>();
        otherClusters.values().removeIf(Deadline::hasPassed);
        for (String other : new TreeMap<>(otherClusters).keySet()) {
            problems.add(new Problem(
                    OTHER_CLUSTER,
                    "Host " + other + " belongs to another cluster",
                    "It is treated as absent. Either of the two clusters may hold the only copy of some data, so keep both directories."
                            + RUNBOOK));
        }
        outdatedElsewhere.values().removeIf(Deadline::hasPassed);
        problems.addAll(outdatedElsewhere.keySet());
        Deadline copy = copyRuns;
        if (host.isDisplaced() || (copy != null && !copy.hasPassed())) {
            problems.add(new Problem(
                    COPY,
                    "A second process runs as host " + address,
                    "Only the process that is reachable at that address serves. Stop the other one." + RUNBOOK));
        }
        for (SeenHistories seen : host.witness().all()) {
            if (seen.standing().size() > 1) {
                List<String> sides = seen.standing().stream()
                        .map(history -> history.voters().toString())
                        .sorted()
                        .toList();
                problems.add(new Problem(
                        DIVERGED,
                        "Copies of " + seen.set() + " have diverged, and none has a majority",
                        "Their voters are " + String.join(" and ", sides)
                                + ". Start those hosts. If all run, stop those of the copy that you give up, and run 'ostraka recover'."
                                + RUNBOOK));
            } else if (!seen.standing().isEmpty() && isOutdated(seen.set())) {
                problems.add(new Problem(
                        OUTDATED,
                        "The member of " + seen.set() + " on " + address + " is outdated",
                        "It waits for a primary with the newer writes. Start those of the hosts "
                                + seen.standing().getFirst().voters()
                                + " that are down. Force a configuration only if they are lost." + RUNBOOK));
            }
        }
        gone.values().removeIf(entry -> entry.shownUntil().hasPassed());
        new TreeMap<>(gone).forEach((set, entry) -> {
            // After a power failure, the writes can still be in a log, and return with the next primary.
            if (host.witness().of(set).hasLost(entry.history())) {
                problems.add(new Problem(
                        LOST_WRITES,
                        set + " has continued from an earlier state",
                        "Host " + address + " has seen later writes, which no running member has. The hosts "
                                + entry.history().voters() + " had them." + RUNBOOK));
            }
        });
        return problems;
    }

    private boolean isOutdated(String set) {
        ReplicaSet member = host.witness().member(set).orElse(null);
        try {
            return member != null
                    && member.history().isOutdated()
                    && (member.history().isDisputed()
                            || (member.primary().isEmpty()
                                    && host.orders()
                                            .flatMap(orders -> orders.of(set))
                                            .map(HostOrders.Order::primary)
                                            .isEmpty()));
        } catch (CommandException | StorageFailure closingOrFailing) {
            return false;
        }
    }
}
