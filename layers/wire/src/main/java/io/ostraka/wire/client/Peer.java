package io.ostraka.wire.client;

import static io.ostraka.core.error.ErrorCode.HOST_UNREACHABLE;
import static io.ostraka.core.error.ErrorCode.INTERRUPTED;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.wire.transport.ReaderThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

/** The connections to one process. */
final class Peer {
    /** Behind smaller requests, replies arrive often enough to show progress on a slow link. */
    private static final int LARGE_REQUEST_BYTES = 64 << 10;

    private static final long SOCKET_TIMEOUT_PRECISION_NANOS = 2_000_000;

    private final String address;
    private final ClusterClient.Parts parts;
    private final ReaderThreads readers;
    private final List<Slot> slots = new ArrayList<>();

    /** Carries only heartbeats. Megabytes can wait in the other sockets' send buffers, where their progress is invisible. */
    private final Slot heartbeats = new Slot();

    private final AtomicBoolean asking = new AtomicBoolean();
    private final AtomicInteger turn = new AtomicInteger();

    private final WaitTimes waits;
    private final TransferMonitor transfers;
    private final ExclusiveConnections exclusive;

    Peer(String address, ClusterClient.Parts parts, ReaderThreads readers, WaitTimes waits) {
        this.waits = waits;
        this.address = address;
        this.parts = parts;
        this.readers = readers;
        transfers = new TransferMonitor(parts, this::askForSignOfLife);
        exclusive = new ExclusiveConnections(address, parts, transfers);
        for (int i = 0; i < parts.limits().connectionsPerPeer(); i++) {
            slots.add(new Slot());
        }
    }

    PeerConnection.Sent send(RawDocument body, Map<String, List<RawDocument>> sequences, Deadline deadline) {
        Slot slot = nextSlot();
        long began = parts.clock().nanos();
        PeerConnection connection = slot.connection(address, parts, readers, deadline);
        waits.waited(parts.clock().nanos() - began);
        if (sequences.isEmpty() && body.size() <= ClusterClient.NON_BLOCKING_SEND_BYTES) {
            return connection.send(body, sequences);
        }
        if (heartbeats.standing().isEmpty()
                && connection.link().remoteAddress().isPresent()
                && isLarge(body, sequences)) {
            connectForHeartbeats();
        }
        try (var _ = transfers.watch(connection.link(), connection)) {
            return connection.send(body, sequences);
        }
    }

    private static boolean isLarge(RawDocument body, Map<String, List<RawDocument>> sequences) {
        long bytes = body.size();
        for (List<RawDocument> sequence : sequences.values()) {
            for (RawDocument document : sequence) {
                bytes += document.size();
            }
        }
        return bytes > LARGE_REQUEST_BYTES;
    }

    /** Connects in advance, because a handshake on a congested link can take longer than a heartbeat may. */
    private void connectForHeartbeats() {
        Thread.ofVirtual().name("connects to " + address).start(() -> {
            try {
                var _ = heartbeats.connection(address, parts, readers, Deadline.never(parts.clock()));
            } catch (CommandException unreachable) { // The next large request tries again.
            }
        });
    }

    private List<Slot> allSlots() {
        return Stream.concat(slots.stream(), Stream.of(heartbeats)).toList();
    }

    /** Prefers the first idle slot, so that processes that seldom communicate need one connection. */
    private Slot nextSlot() {
        for (Slot slot : slots) {
            if (!slot.connecting.isLocked()
                    && slot.standing().filter(PeerConnection::isBusy).isEmpty()) {
                return slot;
            }
        }
        return slots.get(Math.floorMod(turn.getAndIncrement(), slots.size()));
    }

    /**
     * A connection for the caller alone, if one is idle, who gives it back by {@link #giveBack}. Only to a process that a shared
     * connection leads to already, and only while nobody waits on that: where many ask at once, the threads in between find several
     * requests each time they wake, and sharing takes less than waking each client by itself.
     */
    Optional<ExclusiveConnection> takeExclusive() {
        boolean shares =
                slots.stream().flatMap(slot -> slot.standing().stream()).anyMatch(PeerConnection::isBusy);
        if (shares) {
            return Optional.empty();
        }
        Optional<ExclusiveConnection> taken = slots.getFirst().standing().flatMap(exclusive::take);
        if (taken.isPresent()) {
            waits.waited(0);
        }
        return taken;
    }

    /** Kills the cursor of a reply that is being discarded. */
    void closeCursor(RawDocument reply) {
        slots.stream()
                .flatMap(slot -> slot.standing().stream())
                .findFirst()
                .ifPresent(connection -> connection.closeCursor(reply));
    }

    void giveBack(ExclusiveConnection used) {
        exclusive.give(used);
    }

    /**
     * Asks the other process whether it is there, and breaks the connections if it does not say so: a process that was
     * stopped, or cut off, closes nothing. One question at a time.
     */
    void askForSignOfLife() {
        if (asking.compareAndSet(false, true)) {
            Thread.ofVirtual().name("sign of life from " + address).start(() -> {
                try {
                    ask();
                } finally {
                    asking.set(false);
                }
            });
        }
    }

    /** A ping can wait behind a large message, so a reply on any connection counts, as does that message's progress. */
    private void ask() {
        long millis = parts.limits().signOfLife().toMillis();
        RawDocument ping = new RawBuilder().put("ping", 1).put("$db", "admin").build();
        long before = progress();
        long transferredBefore = transfers.progress();
        CompletableFuture<RawDocument> reply = new CompletableFuture<>();
        for (Slot slot : heartbeats.standing().isPresent() || heartbeats.connecting.isLocked() ? allSlots() : slots) {
            Thread.ofVirtual().name("ping " + address).start(() -> {
                try {
                    var _ = slot.connection(address, parts, readers, Deadline.in(parts.clock(), millis))
                            .send(ping, Map.of())
                            .answer()
                            .thenAccept(reply::complete);
                } catch (CommandException unreachable) { // Another connection may still reply.
                }
            });
        }
        try {
            if (!parts.clock().await(reply, TimeUnit.MILLISECONDS.toNanos(millis))
                    && progress() <= before
                    && transfers.progress() <= transferredBefore) {
                giveUp(millis);
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    private long progress() {
        return slots.stream()
                .flatMap(slot -> slot.standing().stream())
                .mapToLong(PeerConnection::progress)
                .sum();
    }

    private void giveUp(long millis) {
        allSlots().forEach(slot -> slot.giveUp("heartbeat timed out after " + millis + " ms"));
    }

    ClusterClient.Connections connections() {
        return allSlots().stream().map(Slot::shown).reduce(exclusive.shown(), ClusterClient.Connections::plus);
    }

    void close() {
        allSlots().forEach(Slot::close);
        exclusive.close();
    }

    /** A place for one connection. */
    private static final class Slot {
        private final ReentrantLock connecting = new ReentrantLock(true);
        private final AtomicBoolean connectingInBackground = new AtomicBoolean();
        private volatile PeerConnection connection;
        private final LongAdder created = new LongAdder();
        private volatile boolean closed;

        /** The connection, if it stands. */
        Optional<PeerConnection> standing() {
            return Optional.ofNullable(connection).filter(PeerConnection::isOpen);
        }

        void giveUp(String why) {
            PeerConnection now = connection;
            if (now != null && now.isOpen()) {
                now.giveUp(why);
            }
        }

        ClusterClient.Connections shown() {
            PeerConnection now = connection;
            boolean stands = now != null && now.isOpen();
            boolean busy = stands && now.isBusy();
            return new ClusterClient.Connections(
                    busy ? 1 : 0, stands && !busy ? 1 : 0, created.sum(), connecting.isLocked() ? 1 : 0);
        }

        PeerConnection connection(String address, ClusterClient.Parts parts, ReaderThreads readers, Deadline deadline) {
            PeerConnection now = connection;
            if (now != null && now.isOpen()) {
                return now;
            }
            awaitTurn(address, parts, deadline);
            try {
                if (closed) {
                    throw HOST_UNREACHABLE.because(
                            "the connection to %s is closed: this process is shutting down", address);
                }
                if (connection == null || !connection.isOpen()) {
                    connection = PeerConnection.connect(address, parts, readers, deadline, false);
                    created.increment();
                }
                return connection;
            } catch (CommandException failed) {
                if (deadline.nanosLeft() < SOCKET_TIMEOUT_PRECISION_NANOS && !closed) {
                    connectInBackground(address, parts, readers);
                }
                throw failed;
            } finally {
                connecting.unlock();
            }
        }

        /** A handshake takes several round trips, so requests whose deadlines allow only one could never connect. */
        private void connectInBackground(String address, ClusterClient.Parts parts, ReaderThreads readers) {
            if (connectingInBackground.compareAndSet(false, true)) {
                Thread.ofVirtual().name("connects to " + address).start(() -> {
                    try {
                        offer(PeerConnection.connect(address, parts, readers, Deadline.never(parts.clock()), false));
                    } catch (CommandException unreachable) { // The next request tries again.
                    } finally {
                        connectingInBackground.set(false);
                    }
                });
            }
        }

        private void offer(PeerConnection opened) {
            connecting.lock();
            try {
                created.increment();
                if (closed || standing().isPresent()) {
                    opened.close();
                } else {
                    connection = opened;
                }
            } finally {
                connecting.unlock();
            }
        }

        /** Several connect one after the other, each bounded; whoever comes late does not wait for all of them. */
        private void awaitTurn(String address, ClusterClient.Parts parts, Deadline deadline) {
            long nanos = deadline.atMost(parts.limits().connects().toMillis()).nanosLeft();
            try {
                if (!connecting.tryLock(nanos, TimeUnit.NANOSECONDS)) {
                    throw HOST_UNREACHABLE.because(
                            "%s %s: timed out after %d ms", PeerConnection.NOT_CONNECTED, address, nanos / 1_000_000);
                }
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                throw INTERRUPTED.because("The thread of the operation received an interrupt");
            }
        }

        void close() {
            closed = true;
            PeerConnection now = connection;
            if (now != null) {
                now.close();
            }
            connecting.lock();
            try {
                if (connection != null) {
                    connection.close();
                }
            } finally {
                connecting.unlock();
            }
        }
    }
}
