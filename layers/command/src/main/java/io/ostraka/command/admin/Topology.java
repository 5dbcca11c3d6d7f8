package io.ostraka.command.admin;

import io.ostraka.core.operation.Operation;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.types.ObjectId;

/** Maintains the {@code topologyVersion} and wakes awaitable hello requests. Thread-safe. */
public final class Topology {
    /** Leaves an unused counter value between states, for errors. */
    private static final long STEP = 2;

    private final ObjectId processId;
    private final AtomicLong counter = new AtomicLong();
    /** The counter at which this process last reported itself writable. */
    private volatile long writableAt = -1;

    private final Set<CompletableFuture<Boolean>> waiting = ConcurrentHashMap.newKeySet();

    /** Creates the topology; {@code processId} is new for each start. */
    public Topology(ObjectId processId) {
        this.processId = processId;
    }

    /** Records a role change and wakes all waiters. */
    public void changed() {
        counter.addAndGet(STEP);
        waiting.forEach(waiter -> waiter.complete(true));
    }

    /** Records the writability that was reported with a version. */
    void told(BsonDocument version, boolean writable) {
        if (writable) {
            writableAt = version.getInt64("counter").getValue();
        }
    }

    /**
     * Returns a version between the previous and current state, for a state change error. A driver that knows the
     * current state ignores the error; any other refreshes and gets an immediate reply.
     */
    public BsonDocument versionOfError(boolean writable) {
        if (!writable && writableAt == counter.get()) {
            changed(); // The error can precede the role change notification.
        }
        return version(counter.get() - 1);
    }

    BsonDocument version() {
        return version(counter.get());
    }

    private BsonDocument version(long count) {
        return new BsonDocument("processId", new BsonObjectId(processId)).append("counter", new BsonInt64(count));
    }

    boolean isOf(ObjectId process) {
        return processId.equals(process);
    }

    /** Waits for the counter to change, up to a timeout. */
    void awaitOther(long known, long millis, Operation operation) {
        CompletableFuture<Boolean> changed = new CompletableFuture<>();
        waiting.add(changed);
        try {
            if (counter.get() == known) { // Checked after registering, so that no change is missed.
                operation.waitFor(changed, millis * 1_000_000);
            }
        } finally {
            waiting.remove(changed);
        }
    }
}
