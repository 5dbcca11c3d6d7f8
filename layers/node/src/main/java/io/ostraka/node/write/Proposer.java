package io.ostraka.node.write;

import static io.ostraka.core.error.ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.lock.LockTables;
import io.ostraka.replication.Fate;
import io.ostraka.replication.Leadership;
import io.ostraka.replication.ReplicaGroup;
import io.ostraka.storage.directory.DiskAdmission;
import io.ostraka.storage.directory.DiskState;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.bson.BsonTimestamp;

/** Proposes what was evaluated, and ties the locks to its fate. Safe for many threads. */
public final class Proposer {
    /** How long after the end of a leadership a client waits for what became of its write. */
    private static final long AFTER_LEADERSHIP_NANOS = 500_000_000;

    private final ReplicaGroup group;
    private final HybridClock clock;
    private final DiskAdmission disk;
    private final PendingProposals pending;
    private final WriteGate gate = new WriteGate();
    private final FlowControl flow;

    /** The size of the proposals that are not applied yet, whose disk space is still free. */
    private final AtomicLong pendingBytes = new AtomicLong();

    /** The size of the prepared transactions. Their commits cannot be rejected, so other writes leave room for them. */
    private final LongSupplier preparedBytes;

    public Proposer(ReplicaGroup group, HybridClock clock, DiskAdmission disk, LongSupplier preparedBytes) {
        this.preparedBytes = preparedBytes;
        this.group = group;
        this.clock = clock;
        this.disk = disk;
        flow = new FlowControl(clock.source());
        pending = new PendingProposals(clock);
    }

    /** Returns how many times the usual size a proposal of a bulk write should have. */
    public int bulkFactor() {
        return group.isDistant() ? WriteLimits.DISTANT_FACTOR : 1;
    }

    /** The leader's hybrid reading. */
    public long reading() {
        return clock.reading().getValue();
    }

    /** What is proposed from now on has at least this cluster time. */
    public void atLeast(BsonTimestamp time) {
        clock.heard(time, true);
    }

    /** See {@link ReplicaGroup#expect}. */
    public void expect(long bytes) {
        group.expect(bytes);
    }

    /** Where writes are kept out while files are copied. */
    public WriteGate gate() {
        return gate;
    }

    public FlowControl flow() {
        return flow;
    }

    public DiskAdmission disk() {
        return disk;
    }

    /** Throws OutOfDiskSpace, so that a writer can fail before it does work that could not be proposed. */
    public void checkDisk() {
        disk.admit(DiskState.NORMAL, 0, 0);
    }

    /** Applies the reserve to a large oplog entry. Small ones may use it, for example to shorten a TTL. */
    public void checkDiskFor(RawDocument entry) {
        if (entry.size() > WriteLimits.RESERVE_EXEMPT_BYTES) {
            checkDisk();
        }
    }

    /**
     * Proposes and waits for the fate as long as the operation lives. The locks are let go when the fate is known, be
     * it after this has thrown; with an empty list at once.
     *
     * @throws io.ostraka.core.error.CommandException why it was refused; or that the leadership ended and it is void or unknown
     */
    public void propose(LockSet locks, ChangeList changes, Operation operation) {
        if (changes.isEmpty()) {
            operation.writes().clearTime();
            locks.close();
            return;
        }
        propose(locks, changes, operation, _ -> {});
    }

    /** Others, whose changes are proposed right behind one's own. */
    public interface Company {
        Company NONE = new Company() {
            @Override
            public List<ChangeList> changes() {
                return List.of();
            }

            @Override
            public void follow(CompletableFuture<Fate> fate) {}
        };

        /** Asked when the way into the log is free. */
        List<ChangeList> changes();

        /** Given the fate of all, which they share. */
        void follow(CompletableFuture<Fate> fate);
    }

    /** The same together with others. */
    public void propose(LockSet locks, ChangeList changes, Company company, Operation operation) {
        propose(locks, changes, company, operation, _ -> {});
    }

    /** @param settled told of the fate before the locks are let go, whoever still waits; must not fail, nor wait */
    public void propose(LockSet locks, ChangeList changes, Operation operation, Consumer<Fate> settled) {
        propose(locks, changes, Company.NONE, operation, settled);
    }

    private void propose(
            LockSet locks, ChangeList changes, Company company, Operation operation, Consumer<Fate> settled) {
        await(locks, submit(locks, changes, company, operation, settled), changes, operation);
    }

    /** Proposes without waiting. The locks are released when the fate is known; the caller must still {@link #await} it. */
    public CompletableFuture<Fate> submit(LockSet locks, ChangeList changes, Operation operation) {
        return submit(locks, changes, Company.NONE, operation, _ -> {});
    }

    private CompletableFuture<Fate> submit(
            LockSet locks, ChangeList changes, Company company, Operation operation, Consumer<Fate> settled) {
        long tickets = FlowControl.tickets(changes);
        enter(locks, tickets, operation, settled);
        operation.proposes();
        changes.effects().moveTo(operation);
        List<byte[]> proposals = new ArrayList<>();
        CompletableFuture<Fate> fate = null;
        long appliedBytes = changes.patchedBytes();
        PendingProposals.Pending tracked = pending.add(locks.leadership());
        long size = changes.diskBytes();
        pendingBytes.addAndGet(size);
        var _ = tracked.ended().thenRun(() -> pendingBytes.addAndGet(-size));
        try {
            proposals.add(encode(changes, locks.leadership()));
            for (ChangeList each : company.changes()) {
                proposals.add(encode(each, locks.leadership()));
                appliedBytes += each.patchedBytes();
                var _ = flow.request(FlowControl.tickets(each));
                tickets += FlowControl.tickets(each);
            }
        } catch (CommandException refused) {
            fate = CompletableFuture.completedFuture(new Fate.Refused(refused));
        } catch (OutOfMemoryError e) {
            // A refusal releases the locks and wakes the writers that joined this proposal.
            fate = CompletableFuture.completedFuture(new Fate.Refused(ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                    "The server has too little memory for this write. Retry later.")));
        } catch (RuntimeException e) {
            tracked.ended().complete(true);
            throw e;
        }
        if (fate == null) {
            fate = group.propose(locks.leadership(), proposals, appliedBytes);
        }
        long allTickets = tickets;
        CompletableFuture<Fate> released = fate.whenComplete((known, _) -> {
            flow.applied(known instanceof Fate.Applied ? allTickets : 0);
            tracked.ended().complete(true);
            if (known != null) {
                settled.accept(known);
            }
            locks.close();
            gate.leave();
        });
        company.follow(released);
        return released;
    }

    /**
     * Returns a time of at least {@code least} up to which all writes are applied. Later writes of this primary get later
     * times. A new primary is bound only after a later write has replicated; see {@link #confirmLeadership}.
     */
    public long closeTime(long least, Leadership leadership, Operation operation) {
        return pending.closeTime(least, leadership, operation);
    }

    /** Replicates an empty write, which fails if another member has become primary. */
    public void confirmLeadership(LockTables locks, Operation operation) {
        propose(locks.begin(), new ChangeList(0, false, DataFormat.FIRST), operation, _ -> {});
    }

    /** Returns the size of the proposed and prepared writes that still need disk space. */
    public long pendingDiskBytes() {
        return pendingBytes.get() + preparedBytes.getAsLong();
    }

    /** Every write passes through here, so this is where disk space is checked. */
    private byte[] encode(ChangeList changes, Leadership leadership) {
        // After a step-down, the group rejects the write with a retryable error.
        if (!leadership.isOver()) {
            changes.disk().admit(disk, changes.diskBytes(), pendingDiskBytes());
        }
        return changes.encode(reading());
    }

    /** Waits for the fate of changes as {@link #propose} does. */
    public void await(LockSet locks, CompletableFuture<Fate> fate, ChangeList changes, Operation operation) {
        changes.effects().moveTo(operation); // Another writer may have submitted them.
        switch (awaitFate(locks, fate, operation)) {
            case Fate.Applied(var _, var times) -> {
                operation.writes().advanceTime(times.getFirst());
                changes.applied();
            }
            case Fate.Refused(var reason) -> {
                operation.writes().markRejected();
                changes.refused();
                throw reason;
            }
            case Fate.Void _ ->
                throw INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because(
                        "The primary stepped down before the write committed. The write was not applied.");
        }
    }

    private void enter(LockSet locks, long tickets, Operation operation, Consumer<Fate> settled) {
        try {
            flow.acquire(tickets, operation);
            gate.enter(locks.leadership(), operation);
        } catch (CommandException refused) {
            settled.accept(new Fate.Refused(refused));
            locks.close();
            throw refused;
        }
    }

    /** Waits for the fate; a leadership that ended and has told none soon will perhaps not tell for long. */
    private static Fate awaitFate(LockSet locks, CompletableFuture<Fate> fate, Operation operation) {
        boolean over = false;
        while (!operation.waitFor(fate, AFTER_LEADERSHIP_NANOS)) {
            if (over) {
                throw INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because(
                        "The primary stepped down, and the outcome of the write is unknown");
            }
            over = locks.leadership().isOver();
        }
        return operation.await(fate);
    }
}
