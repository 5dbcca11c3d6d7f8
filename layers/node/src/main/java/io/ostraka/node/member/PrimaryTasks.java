package io.ostraka.node.member;

import io.ostraka.command.request.write.Bypass;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Clock;
import io.ostraka.node.collection.TemporaryCollectionCleaner;
import io.ostraka.node.crud.Editor;
import io.ostraka.node.crud.MetadataSorter;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.expiry.SessionExpiry;
import io.ostraka.node.expiry.TtlMonitor;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.series.SealScheduler;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.query.run.RunContext;
import io.ostraka.replicaset.MembershipTasks;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** The background tasks that every kind of member runs while it is primary. */
@NullMarked
final class PrimaryTasks {
    /** A retry can repeat a whole scan, so retries back off to this delay. */
    private static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(1);

    private PrimaryTasks() {}

    static AutoCloseable start(Member member, OplogTruncator oplog, TaskScope term) {
        WriteUnits units = member.writeUnits();
        Snapshots snapshots = member.snapshots();
        PlacementGuard guard = member.settings().guard();
        Clock clock = member.settings().clock();
        BackgroundScheduler pacing = member.background();
        Supplier<RunContext> contexts = () -> member.context(() -> {});
        Function<String, Task> task = name -> term.task(name).backoffUpTo(MAX_RETRY_DELAY);

        task.apply("index-builds").once(member.indexes()::resume);
        task.apply("temporary-collections").once(new TemporaryCollectionCleaner(units, member.collections())::run);
        task.apply("oplog-truncation").start(Trigger.NOW, oplog.copy());
        task.apply("ttl-monitor")
                .start(
                        Trigger.NOW,
                        new TtlMonitor(
                                units,
                                snapshots,
                                guard,
                                pacing,
                                member.editor(),
                                contexts,
                                member.parameters().expiry()));
        task.apply("time-series-sealing")
                .start(
                        Trigger.NOW,
                        new SealScheduler(units, snapshots, guard, pacing, member.parameters()::sealsTimeSeries));
        Editor unvalidated = member.editor(new Bypass(true, true));
        task.apply("time-series-metadata")
                .once(operation -> new MetadataSorter(
                                units, snapshots, member.atomicWrite(), unvalidated, contexts, operation)
                        .run());
        term.task("session-expiry")
                .every(SessionExpiry.INTERVAL, new SessionExpiry(units, snapshots, member.sessions(), clock)::run);
        term.task("lock-expiry")
                .every(Duration.ofHours(1), _ -> units.primary().locks().retireIdle());
        return new MembershipTasks(member.set())
                .startAsPrimary(term, units.admission().flow());
    }
}
