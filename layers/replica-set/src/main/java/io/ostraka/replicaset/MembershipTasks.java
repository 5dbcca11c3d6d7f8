package io.ostraka.replicaset;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Waiting;
import io.ostraka.replication.FlowControl;
import io.ostraka.replication.raft.RaftFailure;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.storage.StorageFailure;
import java.time.Duration;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Schedules the background work of a replica set member. Each check has its own task, because any can wait for a silent member. */
@NullMarked
public final class MembershipTasks {
    private static final Logger LOG = LoggerFactory.getLogger(MembershipTasks.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final ReplicaSet set;
    private String incompleteReason = "";

    public MembershipTasks(ReplicaSet set) {
        this.set = set;
    }

    /** Starts the checks that run on every member. */
    public void start(TaskScope process) {
        check(process, "announced-addresses", (_, operation) -> set.announced.discardOutdated(operation));
        check(process, "voter-poll", set.voters::poll);
        check(process, "interim-resync", new InterimResync(set)::poll);
        check(process, "duplicate-member", set.duplicate::poll);
        process.task("catch-up-check").every(INTERVAL, set.catchUp()::poll);
        Task nomination = process.task("successor-nomination");
        set.group().watch(nomination::wake);
        nomination.start(
                Trigger.NOW,
                operation ->
                        set.leadershipPolicy().nominateIfInterim(operation) ? Trigger.NOW : Trigger.poll(INTERVAL));
    }

    private void check(TaskScope process, String name, BiConsumer<RaftGroup, Operation> check) {
        process.task(name).every(INTERVAL, operation -> {
            try {
                set.raft()
                        .filter(_ -> !set.parts().engine().files().isFrozen()
                                && !set.standalone().isMaintenance()
                                && set.known().isPresent())
                        .ifPresent(raft -> check.accept(raft, operation));
            } catch (CommandException | RaftFailure e) {
                LOG.debug("The check {} will be retried", name, e);
            }
        });
    }

    /** Starts the primary's tasks, and returns what must be closed when the term ends. */
    public AutoCloseable startAsPrimary(TaskScope term, FlowControl flow) {
        term.task("reconfiguration").start(Trigger.NOW, operation -> {
            try {
                followConfig(operation);
                operation.sleep(
                        Duration.ofNanos(Waiting.untilNextRound(set.parts().clock(), INTERVAL.toNanos())));
                set.leadershipPolicy().pollAsPrimary(operation);
                return Trigger.NOW;
            } catch (StorageFailure e) {
                // This task hands over from a damaged primary. If it cannot, only stopping allows an election.
                throw e.isDamage() && !set.group().isAlone()
                        ? set.parts().engine().fail("Cannot read the replica set's state", e)
                        : e;
            }
        });
        return MemberDisks.watch(set, flow, term.task("member-disks"));
    }

    /** Keeps applying the configuration to the Raft group, because a member may have been unreachable during a change. */
    private void followConfig(Operation operation) {
        try {
            set.changes().followAgain(operation);
            incompleteReason = "";
        } catch (CommandException e) {
            // A configured member may start much later.
            if (!incompleteReason.equals(e.getMessage())) {
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_004,
                        "Reconfiguration of replica set {replicaSet} is incomplete: {reason}",
                        set.name(),
                        e.getMessage());
            }
            incompleteReason = String.valueOf(e.getMessage());
        }
    }
}
