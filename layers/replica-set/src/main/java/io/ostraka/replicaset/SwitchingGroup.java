package io.ostraka.replicaset;

import io.ostraka.replication.Leadership;
import io.ostraka.replication.ProposalOutcome;
import io.ostraka.replication.ReplicaGroup;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** The group this member is in at the moment: it may get another while it is open. Safe for many threads. */
public final class SwitchingGroup implements ReplicaGroup {
    private final List<Runnable> watchers = new CopyOnWriteArrayList<>();
    private volatile ReplicaGroup current;

    public SwitchingGroup(ReplicaGroup first) {
        current = first;
    }

    ReplicaGroup current() {
        return current;
    }

    /** From now on this one; the one before is the caller's to close, first. */
    void become(ReplicaGroup next) {
        current = next;
        watchers.forEach(next::watch);
    }

    /** What this member is has changed, though not who leads. */
    public void tell() {
        watchers.forEach(Runnable::run);
    }

    @Override
    public Optional<Leadership> leadership() {
        return current.leadership();
    }

    @Override
    public CompletableFuture<ProposalOutcome> propose(Leadership leadership, List<byte[]> proposals) {
        return propose(leadership, proposals, 0);
    }

    @Override
    public CompletableFuture<ProposalOutcome> propose(
            Leadership leadership, List<byte[]> proposals, long appliedBytes) {
        return current.propose(leadership, proposals, appliedBytes);
    }

    @Override
    public void watch(Runnable changed) {
        watchers.add(changed);
        current.watch(changed);
    }

    @Override
    public boolean isAlone() {
        return current.isAlone();
    }

    @Override
    public int waiting() {
        return current.waiting();
    }

    @Override
    public void close() {
        current.close();
    }

    @Override
    public Optional<Throwable> failure() {
        return current.failure();
    }

    @Override
    public boolean isDistant() {
        return current.isDistant();
    }

    @Override
    public void expect(long bytes) {
        current.expect(bytes);
    }
}
