package io.ostraka.replicaset;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a secondary is following a primary. The state SECONDARY does not show that, because a member derives it from
 * its stored configuration. Thread-safe, with one polling task.
 */
@NullMarked
public final class CatchUpCheck {
    /** A member that lags by ten seconds reaches each target up to twenty seconds after the previous one was set. */
    private static final long MAX_AGE_MILLIS = 20_000;

    /** A member that has caught up asks the primary again after this time. */
    private static final long RECHECK_MILLIS = 5_000;

    /** A time that the primary had applied, and until when reaching it counts as having caught up. */
    private record Target(long time, Deadline validUntil) {}

    private final ReplicaSet set;
    private @Nullable Target target;
    private volatile @Nullable Deadline caughtUpUntil;
    private volatile String obstacle = "it has not heard from a primary";

    CatchUpCheck(ReplicaSet set) {
        this.set = set;
    }

    /** Returns why this member has not recently been caught up with a primary, or empty if it has. */
    public Optional<String> obstacle() {
        if (set.group().leadership().isEmpty() && MemberDisks.isStalled(set)) {
            return Optional.of("its disk has stalled");
        }
        Deadline until = caughtUpUntil;
        return set.group().leadership().isPresent() || (until != null && !until.hasPassed())
                ? Optional.empty()
                : Optional.of(obstacle);
    }

    void poll(Operation operation) {
        Deadline validUntil = Deadline.in(set.parts().clock(), MAX_AGE_MILLIS);
        if (set.group().leadership().isPresent()) {
            caughtUpUntil = validUntil;
            return;
        }
        checkTarget();
        Deadline until = caughtUpUntil;
        if (until != null && until.nanosLeft() > TimeUnit.MILLISECONDS.toNanos(MAX_AGE_MILLIS - RECHECK_MILLIS)) {
            return;
        }
        Optional<MemberProbe> primary = set.primary()
                .flatMap(host -> set.config().flatMap(config -> config.member(host)))
                .flatMap(member -> set.monitor().probe(member, operation))
                .filter(found -> found.state() == MemberState.PRIMARY);
        if (primary.isEmpty()) {
            obstacle = "it is not in contact with a primary";
        } else if (!primary.get().reaches(set.parts().self())) {
            obstacle = "the primary cannot reach it";
        } else {
            obstacle = "it has not caught up with the primary";
            if (target == null || target.validUntil().hasPassed()) {
                target = new Target(primary.get().appliedTime(), validUntil);
            }
            checkTarget();
        }
    }

    private void checkTarget() {
        if (target != null && Long.compareUnsigned(set.parts().data().time(), target.time()) >= 0) {
            caughtUpUntil = target.validUntil();
            target = null;
        }
    }
}
