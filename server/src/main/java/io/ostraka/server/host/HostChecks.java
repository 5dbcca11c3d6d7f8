package io.ostraka.server.host;

import io.ostraka.command.admin.HostProbes;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.TaskScope;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.sharding.hosts.HostOrders;
import io.ostraka.sharding.hosts.HostReport;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Decides whether a host has caught up, and whether it may stop. Thread-safe. */
@NullMarked
final class HostChecks implements HostProbes {
    private static final long RESTART_CHECK_MILLIS = 6_000;
    private static final String NO_CONTACT = "This host has not reached the primary of its config servers.";

    /** What stopping a member would do to its replica set. */
    enum Need {
        NONE,
        MAJORITY,
        SOLE_VOTER
    }

    private record Exchange(HostReport report, HostOrders orders) {}

    private final Host host;
    private final TaskScope tasks;
    private volatile @Nullable Exchange latest;
    private CompletableFuture<Optional<Obstacle>> restartCheck = CompletableFuture.completedFuture(Optional.empty());

    HostChecks(Host host, TaskScope tasks) {
        this.host = host;
        this.tasks = tasks;
    }

    void noteReply(HostReport report, HostOrders orders) {
        latest = new Exchange(report, orders);
    }

    @Override
    public Optional<String> whyNotCaughtUp() {
        Exchange exchange = latest;
        if (exchange == null || host.orders().isEmpty()) {
            return Optional.of(NO_CONTACT);
        }
        long behind = exchange.orders.sets().stream()
                .filter(order -> order.address() != null && !isCaughtUp(order, exchange.report))
                .count();
        return behind == 0 ? Optional.empty() : Optional.of(behind + " of this host's members have not caught up.");
    }

    /**
     * An emptied host is told of its next member only once it has reported the previous one as complete, so the report that
     * the orders answer must show that. A replica set without a primary has nothing to catch up with.
     */
    private boolean isCaughtUp(HostOrders.Order order, HostReport report) {
        HostReport.Local reported = report.member(order.set()).orElse(null);
        MemberProcess member = host.memberOf(order.set()).orElse(null);
        if (reported == null || member == null) {
            return false;
        }
        return order.primary() == null
                || (!reported.isReceivingCopy()
                        && member.monitored().health().whyNotReady().isEmpty());
    }

    /** Concurrent callers share one check, because they need no login. */
    @Override
    public Optional<Obstacle> whyNotRestartable() {
        return sharedRestartCheck().join();
    }

    private synchronized CompletableFuture<Optional<Obstacle>> sharedRestartCheck() {
        if (restartCheck.isDone()) {
            restartCheck = Async.supply("restart-check", this::checkRestart);
        }
        return restartCheck;
    }

    private Optional<Obstacle> checkRestart() {
        Operation operation = Operation.ofProcess(
                "restartable", "admin", Deadline.in(host.settings().clock(), RESTART_CHECK_MILLIS));
        List<Need> needs = Peers.inParallel(host.members(), tasks.operation(), member -> member.need(operation));
        long needed = needs.stream().filter(need -> need != Need.NONE).count();
        if (needed == 0) {
            return Optional.empty();
        }
        if (needs.contains(Need.SOLE_VOTER)) {
            return Optional.of(new Obstacle("This host has the only voter of a replica set.", true));
        }
        // A host that its own settings cut off, such as by a wrong certificate, must not delay their correction.
        return Optional.of(
                latest == null
                        ? new Obstacle(NO_CONTACT, true)
                        : new Obstacle(
                                "Without this host, " + needed
                                        + " of its replica sets would have no caught-up majority.",
                                false));
    }
}
