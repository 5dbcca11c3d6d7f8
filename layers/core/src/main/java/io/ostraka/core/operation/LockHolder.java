package io.ostraka.core.operation;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Clock;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The operation or transaction that holds a lock, and how long it has been blocking others. Thread-safe. */
@NullMarked
public final class LockHolder {
    public enum Kind {
        OPERATION("operation"),
        TRANSACTION("transaction"),
        /** Only its coordinator can end it. */
        PREPARED("preparedTransaction"),
        FSYNC("fsyncLock");

        private final String label;

        Kind(String label) {
            this.label = label;
        }

        public String label() {
            return label;
        }
    }

    /** A transaction's session and number. */
    public record Session(RawDocument lsid, long txnNumber) {}

    private final Client client;
    private final long operationId;
    private final String command;
    private final Optional<Session> transaction;
    private final Clock clock;
    private final long startNanos;
    private volatile Kind kind;
    private long conflicts;
    private long firstConflictNanos;
    private long lastConflictNanos;

    /** Keeps no reference to the operation, whose request can be large. */
    public LockHolder(Kind kind, Operation operation, Optional<Session> transaction) {
        this.kind = kind;
        this.transaction = transaction;
        client = operation.client();
        operationId = operation.id();
        command = operation.command();
        clock = operation.deadline().clock();
        startNanos = operation.startedNanos();
    }

    public Kind kind() {
        return kind;
    }

    public void markPrepared() {
        kind = Kind.PREPARED;
    }

    public Client client() {
        return client;
    }

    /** The ID of the operation, or of the transaction's first statement. */
    public long operationId() {
        return operationId;
    }

    public String command() {
        return command;
    }

    public Optional<Session> transaction() {
        return transaction;
    }

    public long ageNanos() {
        return Math.max(0, clock.nanos() - startNanos);
    }

    /** Records that a write has found one of this holder's locks taken. */
    public synchronized void recordConflict() {
        lastConflictNanos = clock.nanos();
        if (conflicts++ == 0) {
            firstConflictNanos = lastConflictNanos;
        }
    }

    public synchronized long conflicts() {
        return conflicts;
    }

    /** Whether the conflicts began at least this long ago, and one is more recent than that. */
    public synchronized boolean hasConflictedFor(long nanos) {
        long now = clock.nanos();
        return conflicts > 0 && now - firstConflictNanos >= nanos && now - lastConflictNanos < nanos;
    }
}
