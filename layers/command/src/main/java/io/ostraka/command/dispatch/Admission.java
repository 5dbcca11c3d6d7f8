package io.ostraka.command.dispatch;

import static io.ostraka.core.error.ErrorCode.INTERRUPTED;
import static io.ostraka.core.error.ErrorCode.MAX_TIME_MS_EXPIRED;
import static io.ostraka.core.error.ErrorCode.TEMPORARILY_UNAVAILABLE;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.memory.SharedCounter;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Waits;
import io.ostraka.core.time.RunPermits;
import io.ostraka.core.time.Timeouts;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.bson.BsonType;

/**
 * Limits concurrent requests; excess requests queue within their deadline. A request that waits, as for a lock, a shard or
 * a change event, counts only towards a larger limit that protects the heap. Control and stateless commands never queue,
 * so an overloaded server can be inspected and stopped. Internal requests have separate limits, so that they cannot
 * queue behind the client requests that wait for them.
 */
public final class Admission {
    private static final long KILL_CHECK_MILLIS = 1_000;
    private static final long HEAP_BYTES_PER_REQUEST = 128 << 10;

    private static final int CLUSTER_REQUESTS = 10_000;

    /** The started internal requests of all members in the JVM. */
    private static final SharedCounter STARTED_INTERNAL = new SharedCounter();

    private record Limits(Semaphore started, RunPermits working) {
        static Limits of(int working) {
            return new Limits(new Semaphore(Math.max(maxStarted(), working), true), new RunPermits(working));
        }
    }

    private final Limits clients;
    private final Limits cluster;
    private final SharedCounter.Part startedInternal = STARTED_INTERNAL.newPart();

    public Admission(int ofClients, int ofCluster) {
        clients = Limits.of(ofClients);
        cluster = Limits.of(ofCluster);
    }

    /** Lets 1,000 client requests and 10,000 internal requests work at once. */
    public static Admission standard() {
        return new Admission(1_000, CLUSTER_REQUESTS);
    }

    /** The number of started requests that fit into the heap. */
    public static int maxStarted() {
        return Math.clamp(HeapShare.STARTED_REQUESTS.bytes() / HEAP_BYTES_PER_REQUEST, 1, Integer.MAX_VALUE);
    }

    /** Whether a client's request cannot start, because too many have started. */
    public boolean isFull() {
        return clients.started.hasQueuedThreads();
    }

    /** The place of an admitted request. */
    final class Place implements AutoCloseable {
        private final Limits limits;
        private final RunPermits enclosing;
        private final boolean internal;

        private Place(Limits limits, boolean internal) {
            this.limits = limits;
            this.internal = internal;
            enclosing = limits.working.bind();
        }

        @Override
        public void close() {
            if (internal) {
                startedInternal.add(-1);
            }
            limits.working.unbindAndRelease(enclosing);
            limits.started.release();
        }
    }

    /** Waits until a request may run on the current thread. The caller closes the result, which is null if the request needs no place. */
    Place enter(CommandRequirements.Kind kind, Operation operation) {
        boolean exempt = switch (kind) {
            case STATELESS, CONTROL -> true;
            case READ, WRITE -> listsOperations(operation);
        };
        if (exempt) {
            return null;
        }
        boolean internal = operation.client().ofCluster();
        Limits limits = internal ? cluster : clients;
        acquire(limits.started, operation);
        try {
            acquire(limits.working, operation);
        } catch (RuntimeException | Error failed) {
            limits.started.release();
            throw failed;
        }
        Place place = new Place(limits, internal);
        // A request is rejected if the JVM is at its limit and this member is above its share. A lone member never is.
        if (internal && !startedInternal.allows(startedInternal.add(1), Math.max(maxStarted(), CLUSTER_REQUESTS))) {
            place.close();
            throw TEMPORARILY_UNAVAILABLE
                    .because("Too many operations are running on the members of this process. Retry later.")
                    .asOverload();
        }
        return place;
    }

    /** Whether this is the aggregation behind mongosh's {@code db.currentOp()}. */
    private static boolean listsOperations(Operation operation) {
        if (!operation.command().equals("aggregate") || !operation.database().equals("admin")) {
            return false;
        }
        RawCursor pipeline = operation.request().find("pipeline");
        if (pipeline == null || pipeline.type() != BsonType.ARRAY) {
            return false;
        }
        RawCursor stage = pipeline.document().cursor();
        return stage.next()
                && stage.isDocument()
                && "$currentOp".equals(stage.document().firstName());
    }

    private static void acquire(Semaphore permits, Operation operation) {
        if (permits.tryAcquire()) {
            return;
        }
        var _ = operation.waits().during(Waits.Kind.ADMISSION, "", () -> {
            await(permits, operation);
            return true;
        });
    }

    private static void await(Semaphore permits, Operation operation) {
        Deadline deadline = operation.deadline().atMost(Timeouts.ADMISSION.millis());
        try {
            while (!permits.tryAcquire(deadline.atMost(KILL_CHECK_MILLIS).nanosLeft(), TimeUnit.NANOSECONDS)) {
                if (deadline.hasPassed()) {
                    throw operation.deadline().hasPassed()
                            ? MAX_TIME_MS_EXPIRED.because("operation exceeded time limit while waiting for admission")
                            : TEMPORARILY_UNAVAILABLE
                                    .because(
                                            "Timed out waiting for admission: too many operations are running. Retry later.")
                                    .asOverload();
                }
                operation.checkNotCanceled();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            operation.checkAlive();
            throw INTERRUPTED.because("The thread of the operation received an interrupt");
        }
    }
}
