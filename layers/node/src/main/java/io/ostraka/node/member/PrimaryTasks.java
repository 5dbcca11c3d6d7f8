package io.ostraka.node.member;

import io.ostraka.command.request.write.Bypass;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.collection.TemporaryCollectionCleaner;
import io.ostraka.node.crud.MetadataSorter;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.expiry.SessionExpiry;
import io.ostraka.node.expiry.TtlMonitor;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.series.SealScheduler;
import io.ostraka.node.set.LeaderTasks;
import io.ostraka.node.set.MemberDisks;
import io.ostraka.node.set.ReplicaSet;
import io.ostraka.node.view.Views;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.query.run.RunContext;
import io.ostraka.storage.StorageFailure;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The background tasks that every kind of member runs while it is primary. */
@NullMarked
final class PrimaryTasks {
    private static final Logger LOG = LoggerFactory.getLogger(Member.class);
    private static final Duration RECONFIGURATION_INTERVAL = Duration.ofSeconds(1);

    private final Member member;
    private final ReplicaSet set;

    PrimaryTasks(Member member) {
        this.member = member;
        set = member.set();
    }

    void register(LongSupplier oplogNeededFrom) {
        WriteUnits units = member.writeUnits();
        Views views = member.views();
        PlacementGuard guard = member.settings().guard();
        Clock clock = member.settings().clock();
        Supplier<RunContext> contexts = () -> member.context(() -> {});
        add("index-builds", operation -> member.indexes().resume(operation));
        add(
                "oplog-trim",
                operation -> new OplogTruncator(units, views, clock, member.oplogBounds(), oplogNeededFrom, operation)
                        .run());
        add(
                "document-expiry",
                operation -> new TtlMonitor(
                                units,
                                views,
                                guard,
                                member.background(),
                                member.editor(),
                                contexts,
                                member.parameters().expiry(),
                                operation)
                        .run());
        add("out-clean-up", operation -> new TemporaryCollectionCleaner(units, member.collections(), operation).run());
        add(
                "member-disks",
                operation -> MemberDisks.watch(set, units.admission().flow(), operation));
        add(
                "time-series-metadata",
                operation -> new MetadataSorter(
                                units,
                                views,
                                member.atomicWrite(),
                                member.editor(new Bypass(true, true)),
                                contexts,
                                operation)
                        .run());
        add(
                "time-series-sealing",
                operation -> new SealScheduler(
                                units,
                                views,
                                guard,
                                member.background(),
                                member.parameters()::sealsTimeSeries,
                                operation)
                        .run());
        add("set-follows", this::followConfig);
        add(
                "session-records",
                operation -> new SessionExpiry(
                                units, views, member.sessions(), clock, SessionExpiry.Limits.DEFAULT, operation)
                        .run());
    }

    private void add(String name, Consumer<Operation> task) {
        LeaderTasks tasks = member.leaderTasks();
        tasks.add(tasks.supervised(name, leadership -> task.accept(member.during(leadership))));
    }

    /** Keeps applying the configuration to the Raft group, because a member may have been unreachable during a change. */
    private void followConfig(Operation operation) {
        try {
            followConfigAndPriorities(operation);
        } catch (StorageFailure e) {
            // This task hands over from a damaged primary. If it cannot, only stopping allows an election.
            throw e.isDamage() && !set.group().isAlone()
                    ? member.engine().fail("Cannot read the replica set's state", e)
                    : e;
        }
    }

    private void followConfigAndPriorities(Operation operation) {
        String logged = "";
        while (true) {
            try {
                set.changes().followAgain(operation);
                logged = "";
            } catch (CommandException e) {
                // A configured member may start much later.
                if (!logged.equals(e.getMessage())) {
                    LogEvent.log(
                            LOG.atInfo(),
                            20_000_004,
                            "Reconfiguration of replica set {replicaSet} is incomplete: {reason}",
                            member.settings().setName(),
                            e.getMessage());
                }
                logged = String.valueOf(e.getMessage());
            }
            try {
                operation.sleep(RECONFIGURATION_INTERVAL);
                set.leadershipPolicy().pollAsPrimary(operation);
                operation.checkAlive(); // A handover is not an incomplete reconfiguration.
            } catch (CommandException steppedDown) {
                return;
            }
        }
    }
}
