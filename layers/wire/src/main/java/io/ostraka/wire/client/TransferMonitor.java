package io.ostraka.wire.client;

import io.ostraka.wire.transport.Link;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/**
 * Sends heartbeats to one process for the threads that are blocked in the middle of a message, and closes their links if the
 * process is unreachable. Its thread runs only while messages are in transit. Thread-safe.
 */
@NullMarked
final class TransferMonitor {
    private final ClusterClient.Parts parts;
    private final Runnable heartbeat;
    private final Set<Transfer> transfers = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean running = new AtomicBoolean();

    /** A failed {@code heartbeat} closes the shared connections. */
    TransferMonitor(ClusterClient.Parts parts, Runnable heartbeat) {
        this.parts = parts;
        this.heartbeat = heartbeat;
    }

    /** Monitors a link until the result is closed. The process counts as reachable while {@code shared} is open. */
    Transfer watch(Link link, PeerConnection shared) {
        Transfer transfer = new Transfer(link, shared);
        // A link within one JVM passes whole messages.
        if (link.remoteAddress().isPresent()) {
            transfers.add(transfer);
            startIfNeeded();
        }
        return transfer;
    }

    /** Returns a count that rises while a monitored message makes progress. */
    long progress() {
        return transfers.stream()
                .mapToLong(transfer -> transfer.link.progress() - transfer.startBytes)
                .sum();
    }

    private void startIfNeeded() {
        if (!running.get() && !transfers.isEmpty() && running.compareAndSet(false, true)) {
            Thread.ofVirtual().name("transfer-monitor").start(() -> {
                try {
                    parts.clock().pause(parts.limits().silence().toNanos() / 2);
                    transfers.forEach(Transfer::check);
                } finally {
                    running.set(false);
                    startIfNeeded();
                }
            });
        }
    }

    /** One message in transit. */
    final class Transfer implements AutoCloseable {
        private final Link link;
        private final PeerConnection shared;
        private final long startBytes;
        private long checkedBytes = -1;

        private Transfer(Link link, PeerConnection shared) {
            this.link = link;
            this.shared = shared;
            startBytes = link.progress();
        }

        private void check() {
            long bytes = link.progress();
            if (bytes != checkedBytes) {
                checkedBytes = bytes;
            } else if (shared.isOpen()) {
                heartbeat.run();
            } else {
                link.close();
            }
        }

        @Override
        public void close() {
            transfers.remove(this);
        }
    }
}
