package io.ostraka.wire.client;

import io.ostraka.core.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** A client's connections by address. Routers and members return at new addresses, so unused ones are removed. Thread-safe. */
@NullMarked
final class Peers {
    private static final long SWEEP_INTERVAL_NANOS = TimeUnit.HOURS.toNanos(1);

    private static final class Entry {
        final Peer peer;

        /** Whether it was requested since the last sweep. It changes only while the map locks its key. */
        volatile boolean used;

        Entry(Peer peer) {
            this.peer = peer;
        }
    }

    private final Map<String, Entry> entries = new ConcurrentHashMap<>();
    private final Function<String, Peer> factory;
    private final Clock clock;
    private final AtomicLong sweptNanos;

    Peers(Function<String, Peer> factory, Clock clock) {
        this.factory = factory;
        this.clock = clock;
        sweptNanos = new AtomicLong(clock.nanos());
    }

    Peer get(String address) {
        Entry known = entries.get(address);
        if (known != null && known.used) {
            return known.peer;
        }
        if (known == null) {
            sweepIfDue();
        }
        return entries.compute(address, (_, present) -> {
                    Entry entry = present != null ? present : new Entry(factory.apply(address));
                    entry.used = true;
                    return entry;
                })
                .peer;
    }

    /** Closes the peers that have no running request, and were not requested since the last sweep. */
    private void sweepIfDue() {
        long last = sweptNanos.get();
        if (clock.nanos() - last < SWEEP_INTERVAL_NANOS || !sweptNanos.compareAndSet(last, clock.nanos())) {
            return;
        }
        List<Peer> unused = new ArrayList<>();
        for (String address : entries.keySet()) {
            entries.computeIfPresent(address, (_, entry) -> {
                ClusterClient.Connections connections = entry.peer.connections();
                if (entry.used || connections.inUse() > 0 || connections.refreshing() > 0) {
                    entry.used = false;
                    return entry;
                }
                unused.add(entry.peer);
                return null;
            });
        }
        unused.forEach(Peer::close);
    }

    void forEach(BiConsumer<String, Peer> action) {
        entries.forEach((address, entry) -> action.accept(address, entry.peer));
    }

    void close(String address) {
        Optional.ofNullable(entries.remove(address)).ifPresent(entry -> entry.peer.close());
    }
}
