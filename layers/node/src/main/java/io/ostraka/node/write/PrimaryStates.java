package io.ostraka.node.write;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.node.view.Snapshots;
import io.ostraka.replication.Leadership;
import io.ostraka.replication.ReplicaGroup;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Creates a new {@link PrimaryState} each time that the member becomes primary. Thread-safe. */
@NullMarked
final class PrimaryStates {
    private final ReplicaGroup group;
    private final Snapshots snapshots;
    private volatile @Nullable PrimaryState latest;

    PrimaryStates(ReplicaGroup group, Snapshots snapshots) {
        this.group = group;
        this.snapshots = snapshots;
    }

    /** Throws NotWritablePrimary on a secondary. */
    synchronized PrimaryState current() {
        Leadership leadership =
                group.leadership().orElseThrow(() -> ErrorCode.NOT_WRITABLE_PRIMARY.because("not primary"));
        PrimaryState state = latest;
        if (state == null || !state.leadership().equals(leadership)) {
            state = new PrimaryState(leadership, snapshots);
            latest = state;
        }
        return state;
    }

    /** Returns the current state if a write has created it. */
    Optional<PrimaryState> ifCreated() {
        return Optional.ofNullable(latest).filter(state -> !state.leadership().isOver());
    }

    /** Takes no lock, because the applying thread calls it. */
    void forget(Set<Integer> idents) {
        Optional.ofNullable(latest).ifPresent(state -> state.forget(idents));
    }
}
