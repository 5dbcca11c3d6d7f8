package io.ostraka.sync.verify;

import io.ostraka.core.time.Clock;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.state.Job;
import io.ostraka.sync.state.Lease;
import io.ostraka.sync.state.Position;
import io.ostraka.sync.transfer.Sides;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Lets the follower apply the source's writes so far. Implementations are thread-safe. */
@NullMarked
public interface CatchUp {
    /** For sides that must already be equal. */
    CatchUp NONE = Optional::empty;

    /** Returns the follower's position afterwards, or empty if there is no follower. */
    Optional<Position> await();

    /** Waits for the follower of another process. */
    static CatchUp ofRunningSync(Sides sides) {
        return () -> {
            BsonTimestamp now = sides.source().now();
            long deadline = Clock.SYSTEM.nanos() + TimeUnit.MINUTES.toNanos(30);
            while (Clock.SYSTEM.nanos() - deadline < 0) {
                Optional<Job> job =
                        sides.store().job().filter(each -> !each.phase().isDecided());
                if (job.isEmpty() || !Lease.isHeld(sides.store(), sides.workers(), job.get())) {
                    return Optional.empty();
                }
                Optional<Position> reached = job.get().completePosition().filter(position -> position.isAfter(now));
                if (reached.isPresent()) {
                    return reached;
                }
                sides.output().status(() -> "Waiting for the sync to catch up");
            }
            throw new SyncException(
                    "The sync did not catch up in 30 minutes. Repeat the command to resume the verification.");
        };
    }
}
