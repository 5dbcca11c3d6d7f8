package io.ostraka.wire.client;

import static io.ostraka.core.error.ErrorCode.HOST_UNREACHABLE;
import static io.ostraka.core.error.ErrorCode.INTERRUPTED;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.wire.transport.ReaderThreads;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one connection to a process, and opens it with one attempt at a time. The attempt outlives the requests that wait for it. If
 * each of them abandoned its own handshake, a busy process would spend its time on handshakes that nobody finishes. Thread-safe.
 */
@NullMarked
final class Connector {
    private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int MAX_DOUBLINGS = 4;

    private record Attempt(Thread thread, CompletableFuture<PeerConnection> result, long startNanos) {}

    private final String address;
    private final ClusterClient.Parts parts;
    private final ReaderThreads readers;
    private final boolean ordered;
    private volatile @Nullable PeerConnection connection;
    private volatile @Nullable Attempt attempt;
    private long created;
    private int failures;
    private long nextAttemptNanos;
    private boolean closed;

    /** The other process runs the requests of an {@code ordered} connection one by one. */
    Connector(String address, ClusterClient.Parts parts, ReaderThreads readers, boolean ordered) {
        this.address = address;
        this.parts = parts;
        this.readers = readers;
        this.ordered = ordered;
        nextAttemptNanos = parts.clock().nanos();
    }

    Optional<PeerConnection> ifOpen() {
        PeerConnection current = connection;
        return current != null && current.isOpen() ? Optional.of(current) : Optional.empty();
    }

    boolean isConnecting() {
        return attempt != null;
    }

    /** Whether an attempt is running, and has not yet taken longer than a request waits. */
    boolean expectsConnection() {
        Attempt running = attempt;
        return running != null
                && parts.clock().nanos() - running.startNanos()
                        < parts.limits().connects().toNanos();
    }

    /** Returns the connection, or throws HostUnreachable if it does not open in time. */
    PeerConnection await(Deadline deadline) {
        PeerConnection current = connection;
        if (current != null && current.isOpen()) {
            return current;
        }
        CompletableFuture<PeerConnection> result = start();
        long nanos = deadline.atMost(parts.limits().connects().toMillis()).nanosLeft();
        try {
            if (!parts.clock().await(result, nanos)) {
                throw HOST_UNREACHABLE.because(
                        "%s %s: timed out after %d ms", PeerConnection.NOT_CONNECTED, address, nanos / 1_000_000);
            }
            return result.join();
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof CommandException known ? known : failed;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw INTERRUPTED.because("The thread of the operation received an interrupt");
        }
    }

    /** Hands the connection over to the caller, who closes it. */
    PeerConnection take() {
        while (true) {
            PeerConnection opened = await(Deadline.never(parts.clock()));
            synchronized (this) {
                if (opened.equals(connection)) {
                    connection = null;
                    return opened;
                }
            }
        }
    }

    /** Starts an attempt, unless one is running or the connection is open. */
    synchronized CompletableFuture<PeerConnection> start() {
        if (closed) {
            return CompletableFuture.failedFuture(shuttingDown());
        }
        Optional<PeerConnection> open = ifOpen();
        if (open.isPresent()) {
            return CompletableFuture.completedFuture(open.get());
        }
        Attempt running = attempt;
        if (running == null) {
            CompletableFuture<PeerConnection> result = new CompletableFuture<>();
            long now = parts.clock().nanos();
            long backoffNanos = nextAttemptNanos - now;
            Thread thread =
                    Thread.ofVirtual().name("connects to " + address).unstarted(() -> connect(result, backoffNanos));
            running = new Attempt(thread, result, now);
            attempt = running;
            thread.start();
        }
        return running.result();
    }

    private void connect(CompletableFuture<PeerConnection> result, long backoffNanos) {
        if (backoffNanos > 0) {
            parts.clock().pause(backoffNanos);
        }
        long start = parts.clock().nanos();
        try {
            PeerConnection opened = PeerConnection.connect(address, parts, readers, ordered);
            if (keep(opened)) {
                result.complete(opened);
            } else {
                opened.close();
            }
        } catch (RuntimeException | Error failed) {
            backOff(
                    failed instanceof CommandException known && ClusterClient.wasRefused(known)
                            ? 0
                            : parts.clock().nanos() - start);
            result.completeExceptionally(failed);
        }
    }

    private synchronized boolean keep(PeerConnection opened) {
        attempt = null;
        failures = 0;
        if (!closed) {
            connection = opened;
            created++;
        }
        return !closed;
    }

    /** The pause follows the cost of the failed attempt, so a process that has just restarted is reached at once. */
    private synchronized void backOff(long costNanos) {
        attempt = null;
        nextAttemptNanos = parts.clock().nanos() + Math.min(MAX_BACKOFF_NANOS, costNanos << failures);
        failures = Math.min(MAX_DOUBLINGS, failures + 1);
    }

    synchronized ClusterClient.Connections counts() {
        Optional<PeerConnection> open = ifOpen();
        boolean busy = open.isPresent() && open.get().isBusy();
        return new ClusterClient.Connections(
                busy ? 1 : 0, open.isPresent() && !busy ? 1 : 0, created, isConnecting() ? 1 : 0);
    }

    void close() {
        Attempt running;
        PeerConnection current;
        synchronized (this) {
            closed = true;
            running = attempt;
            current = connection;
        }
        if (running != null) {
            running.result().completeExceptionally(shuttingDown());
            running.thread().interrupt();
        }
        if (current != null) {
            current.close();
        }
    }

    private CommandException shuttingDown() {
        return HOST_UNREACHABLE.because("the connection to %s is closed: this process is shutting down", address);
    }
}
