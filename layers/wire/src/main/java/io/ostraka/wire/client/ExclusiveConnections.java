package io.ostraka.wire.client;

import io.ostraka.core.error.CommandException;
import java.io.IOException;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The exclusive connections to one process. Nobody waits for one: whoever finds none idle takes the shared connection, and another
 * is made meanwhile, up to a bound. Safe for many threads.
 */
final class ExclusiveConnections {
    private static final Logger LOG = LoggerFactory.getLogger("NETWORK");
    private static final long RESTS_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A connection costs the peer a thread, so only this many requests within the window justify the first. */
    private static final int MIN_REQUESTS = 32;

    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final String address;
    private final ClusterClient.Parts parts;
    private final TransferMonitor transfers;
    private final Deque<ExclusiveConnection> idle = new ConcurrentLinkedDeque<>();
    /** Those that stand or are being made. */
    private final AtomicInteger count = new AtomicInteger();

    /** A slow process keeps all connections busy, and must not get a handshake for each waiting request. */
    private final AtomicBoolean connecting = new AtomicBoolean();

    private final AtomicInteger created = new AtomicInteger();
    /** Where one was refused, the next is not tried before. */
    private volatile long triesFrom;

    private volatile boolean closed;
    private long windowStart;
    private int windowRequests;

    ExclusiveConnections(String address, ClusterClient.Parts parts, TransferMonitor transfers) {
        this.address = address;
        this.parts = parts;
        this.transfers = transfers;
        triesFrom = parts.clock().nanos();
        windowStart = triesFrom;
    }

    /** An idle one for the caller alone, who gives it back. @param beside the shared connection to the same process */
    Optional<ExclusiveConnection> take(PeerConnection beside) {
        // The one used last: what is not needed stays idle, and its pages cold.
        for (ExclusiveConnection next = idle.poll(); next != null; next = idle.poll()) {
            if (next.isOpen()) {
                return Optional.of(next);
            }
            drop(next);
        }
        int now = count.get();
        if (now < parts.limits().exclusivePerPeer()
                && !closed
                && (now > 0 || isUsedOften())
                && parts.clock().nanos() - triesFrom >= 0
                && connecting.compareAndSet(false, true)) {
            count.incrementAndGet();
            Thread.ofVirtual().name("connects to " + address).start(() -> make(beside));
        }
        return Optional.empty();
    }

    private synchronized boolean isUsedOften() {
        long now = parts.clock().nanos();
        if (now - windowStart > WINDOW_NANOS) {
            windowStart = now;
            windowRequests = 0;
        }
        return ++windowRequests >= MIN_REQUESTS;
    }

    private void make(PeerConnection beside) {
        try {
            ExclusiveConnection made = ExclusiveConnection.connect(address, parts, beside, transfers);
            created.incrementAndGet();
            give(made);
        } catch (IOException | CommandException failed) {
            triesFrom = parts.clock().nanos() + RESTS_NANOS;
            count.decrementAndGet();
            LOG.debug("no further connection to {}", address, failed);
        } finally {
            connecting.set(false);
        }
    }

    /** Takes one back. Where its request was given up, only once the other end has answered. */
    void give(ExclusiveConnection used) {
        if (used.isWaiting()) {
            Thread.ofVirtual().name("late answers from " + address).start(() -> {
                used.cancel();
                keep(used);
            });
        } else {
            keep(used);
        }
    }

    private void keep(ExclusiveConnection used) {
        if (!used.isOpen()) {
            drop(used);
            return;
        }
        idle.push(used);
        if (closed) {
            close();
        }
    }

    private void drop(ExclusiveConnection useless) {
        useless.close();
        count.decrementAndGet();
    }

    ClusterClient.Connections shown() {
        int waiting = idle.size();
        return new ClusterClient.Connections(Math.max(0, count.get() - waiting), waiting, created.get(), 0);
    }

    /** Closes those that are idle; the others are closed when they are given back. */
    void close() {
        closed = true;
        for (ExclusiveConnection next = idle.poll(); next != null; next = idle.poll()) {
            drop(next);
        }
    }
}
