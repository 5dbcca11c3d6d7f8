package io.ostraka.node.member;

import io.ostraka.command.admin.ClusterParameters;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.node.apply.StateMachine;
import io.ostraka.node.erasure.Erasure;
import io.ostraka.node.erasure.ErasureHold;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.expiry.SessionExpiry;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.replicaset.RaftFolder;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Connects {@link Erasure} to a member, and starts it once the cluster parameter is set. Thread-safe. */
@NullMarked
public final class MemberErasure {
    private final Member member;
    private final TaskScope tasks;
    private final Erasure erasure;
    private final AtomicBoolean started = new AtomicBoolean();
    private volatile Function<Snapshot, Map<ErasureHold, Long>> transfers = _ -> Map.of();
    private volatile Duration sessionTimeout = SessionExpiry.RETENTION;
    private volatile boolean allowsAnyRetention;

    MemberErasure(Member member, StateMachine machine, OplogTruncator oplog, TaskScope tasks) {
        this.member = member;
        this.tasks = tasks;
        MemberSettings settings = member.settings();
        erasure = new Erasure(new Erasure.Parts(
                settings.folder(),
                member.engine(),
                machine,
                member.snapshots(),
                new Erasure.Replication(
                        member::isLeader,
                        member.set()::raft,
                        RaftFolder.of(settings.folder()),
                        member.set()::askForNoop),
                member.writeUnits(),
                member.atomicWrite(),
                settings.guard(),
                new SessionExpiry(member.writeUnits(), member.snapshots(), member.sessions(), settings.clock()),
                oplog,
                member.profiles(),
                member.background(),
                snapshot -> transfers.apply(snapshot),
                member.rules()::deletedDataRetention,
                member.history()::windowSeconds));
    }

    /** Sets the source of {@link Erasure.Parts#transfers}. */
    public void findTransfersWith(Function<Snapshot, Map<ErasureHold, Long>> source) {
        transfers = source;
    }

    /** Sets the startup parameters that {@link #check} depends on. */
    public void limitBy(Duration timeout, boolean testCommands) {
        sessionTimeout = timeout;
        allowsAnyRetention = testCommands;
    }

    /** Throws BadValue if the retention is shorter than something that clients rely on. */
    public void check(ClusterParameters parameters) {
        long sessions = Math.max(sessionTimeout.toSeconds(), SessionExpiry.RETENTION.toSeconds());
        long history = parameters.historyWindowSeconds().orElse(HistoryRetention.DEFAULT_WINDOW_SECONDS);
        long oplog = member.oplogBounds().get().retentionMillis() / 1_000;
        long seconds =
                parameters.deletedDataRetention().map(Duration::toSeconds).orElse(Long.MAX_VALUE);
        if (!allowsAnyRetention && seconds < Math.max(sessions, Math.max(history, oplog))) {
            throw ErrorCode.BAD_VALUE.because(
                    "deletedDataRetention (%d s) must be at least the session timeout (%d s), the snapshot history (%d s) and the oplog's minimum retention (%d s)",
                    seconds, sessions, history, oplog);
        }
    }

    /** Whether a session record is so old that this member may have reported the documents in it as erased. */
    public boolean rejects(SessionRecord record) {
        long age = member.settings().clock().wallMillis() - record.wallMillis();
        return member.rules()
                .deletedDataRetention()
                .filter(retention -> age > SessionExpiry.lifetimeMillis(retention))
                .isPresent();
    }

    void startIfEnabled() {
        if (!started.get() && member.rules().deletedDataRetention().isPresent() && started.compareAndSet(false, true)) {
            tasks.task("erasure").onPlatformThread().start(Trigger.NOW, erasure);
        }
    }

    public BsonDocument report() {
        return erasure.report();
    }
}
