package io.ostraka.command.dispatch;

import static io.ostraka.core.error.ErrorCode.MAX_TIME_MS_EXPIRED;

import io.ostraka.core.operation.Operation;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits concurrent requests; excess requests queue within their deadline. Control and stateless commands never wait,
 * so an overloaded server can be inspected and stopped. Internal requests have a separate limit, so that they cannot
 * queue behind the client requests that wait for them.
 */
public final class Admission {
    /** An admission ticket, released by {@link #close}. */
    public interface Seat extends AutoCloseable {
        @Override
        void close();
    }

    private static final Seat FREE = () -> {};
    private static final long WAITS_AT_MOST_MILLIS = 60_000;

    private final Semaphore clients;
    private final Semaphore cluster;

    public Admission(int ofClients, int ofCluster) {
        clients = new Semaphore(ofClients, true);
        cluster = new Semaphore(ofCluster, true);
    }

    /** Admits 1,000 client requests and 10,000 internal requests. */
    public static Admission standard() {
        return new Admission(1_000, 10_000);
    }

    Seat enter(CommandRequirements.Kind kind, Operation operation) {
        switch (kind) {
            case STATELESS, CONTROL -> {
                return FREE;
            }
            case READ, WRITE -> {
                Semaphore seats = operation.client().ofCluster() ? cluster : clients;
                if (!seats.tryAcquire()) {
                    waitFor(seats, operation);
                }
                return seats::release;
            }
        }
        throw new IllegalStateException("a command is of one kind");
    }

    private static void waitFor(Semaphore seats, Operation operation) {
        try {
            long nanos = operation.deadline().atMost(WAITS_AT_MOST_MILLIS).nanosLeft();
            if (!seats.tryAcquire(nanos, TimeUnit.NANOSECONDS)) {
                throw MAX_TIME_MS_EXPIRED.because(
                        "Timed out waiting for admission: too many operations are running. Retry later.");
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            operation.checkAlive();
            throw io.ostraka.core.error.ErrorCode.INTERRUPTED.because("operation was interrupted");
        }
    }
}
