package io.ostraka.wire.client;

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
import java.util.stream.Stream;

/** The connections to one process. */
final class Peer {
    /** Behind smaller requests, replies arrive often enough to show progress on a slow link. */
    private static final int LARGE_REQUEST_BYTES = 64 << 10;

    private final String address;
    private final ClusterClient.Parts parts;
    private final List<Connector> slots = new ArrayList<>();

    /** Carries only heartbeats. Megabytes can wait in the other sockets' send buffers, where their progress is invisible. */
    private final Connector heartbeats;

    private final Connector ordered;

    private final AtomicBoolean asking = new AtomicBoolean();
    private final AtomicInteger turn = new AtomicInteger();

    private final WaitTimes waits;
    private final TransferMonitor transfers;
    private final ExclusiveConnections exclusive;

    Peer(String address, ClusterClient.Parts parts, ReaderThreads readers, WaitTimes waits) {
        this.waits = waits;
        this.address = address;
        this.parts = parts;
        heartbeats = new Connector(address, parts, readers, false);
        ordered = new Connector(address, parts, readers, true);
        transfers = new TransferMonitor(parts, this::askForSignOfLife);
        exclusive = new ExclusiveConnections(address, parts, transfers);
        for (int i = 0; i < parts.limits().connectionsPerPeer(); i++) {
            slots.add(new Connector(address, parts, readers, false));
        }
    }

    PeerConnection.Sent send(RawDocument body, Map<String, List<RawDocument>> sequences, Deadline deadline) {
        Connector slot = nextSlot();
        long began = parts.clock().nanos();
        PeerConnection connection = slot.await(deadline);
        waits.waited(parts.clock().nanos() - began);
        if (sequences.isEmpty() && body.size() <= ClusterClient.NON_BLOCKING_SEND_BYTES) {
            return connection.send(body, sequences);
        }
        if (heartbeats.ifOpen().isEmpty()
                && connection.link().remoteAddress().isPresent()
                && isLarge(body, sequences)) {
            // A handshake on a congested link can take longer than a heartbeat may.
            var _ = heartbeats.start();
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

    /** Opens a connection whose requests run in order. The caller closes it. */
    PeerConnection connectOrdered() {
        return ordered.take();
    }

    private List<Connector> allSlots() {
        return Stream.concat(slots.stream(), Stream.of(heartbeats)).toList();
    }

    /**
     * Prefers the first idle slot, so that processes that seldom communicate need one connection. While a handshake is under way, no
     * second one starts, unless the first is overdue.
     */
    private Connector nextSlot() {
        Connector opening = null;
        Connector busy = null;
        for (Connector slot : slots) {
            Optional<PeerConnection> open = slot.ifOpen();
            if (open.isPresent() && !open.get().isBusy()) {
                return slot;
            } else if (open.isPresent()) {
                busy = slot;
            } else if (slot.isConnecting()) {
                opening = slot.expectsConnection() ? slot : opening;
            } else if (opening == null) {
                return slot;
            }
        }
        if (opening != null) {
            return busy != null ? busy : opening;
        }
        return slots.get(Math.floorMod(turn.getAndIncrement(), slots.size()));
    }

    /**
     * A connection for the caller alone, if one is idle, who gives it back by {@link #giveBack}. Only to a process that a shared
     * connection leads to already, and only while nobody waits on that: where many ask at once, the threads in between find several
     * requests each time they wake, and sharing takes less than waking each client by itself.
     */
    Optional<ExclusiveConnection> takeExclusive() {
        for (Connector slot : slots) {
            Optional<PeerConnection> open = slot.ifOpen();
            if (open.isPresent() && open.get().isBusy()) {
                return Optional.empty();
            }
        }
        Optional<PeerConnection> shared = slots.getFirst().ifOpen();
        Optional<ExclusiveConnection> taken = shared.isPresent() ? exclusive.take(shared.get()) : Optional.empty();
        if (taken.isPresent()) {
            waits.waited(0);
        }
        return taken;
    }

    /** Whether the process has passed the handshake, and its connection has not been dropped since. */
    boolean isConnected() {
        return slots.getFirst().ifOpen().isPresent();
    }

    /** Kills the cursor of a reply that is being discarded. */
    void closeCursor(RawDocument reply) {
        slots.stream()
                .flatMap(slot -> slot.ifOpen().stream())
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
        for (Connector slot : heartbeats.ifOpen().isPresent() || heartbeats.isConnecting() ? allSlots() : slots) {
            Thread.ofVirtual().name("ping " + address).start(() -> {
                try {
                    var _ = slot.await(Deadline.in(parts.clock(), millis))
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
                .flatMap(slot -> slot.ifOpen().stream())
                .mapToLong(PeerConnection::progress)
                .sum();
    }

    private void giveUp(long millis) {
        for (Connector slot : allSlots()) {
            slot.ifOpen().ifPresent(open -> open.giveUp("heartbeat timed out after " + millis + " ms"));
        }
    }

    ClusterClient.Connections connections() {
        return allSlots().stream().map(Connector::counts).reduce(exclusive.shown(), ClusterClient.Connections::plus);
    }

    void close() {
        allSlots().forEach(Connector::close);
        ordered.close();
        exclusive.close();
    }

    /** Opens the first connection, unless it is open or being opened. */
    CompletableFuture<?> connect() {
        return slots.getFirst().start();
    }
}
