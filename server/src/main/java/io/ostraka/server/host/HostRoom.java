package io.ostraka.server.host;

import io.ostraka.core.file.Volume;
import io.ostraka.core.operation.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds out whether a host has the disk space and the ports for more members. Thread-safe. */
@NullMarked
final class HostRoom {
    /** Keeps a disk that a failed copy has filled from getting the next one as soon as those files are gone. */
    private static final long FULL_MILLIS = 60_000;

    private static final long TAKEN_MILLIS = Duration.ofHours(1).toMillis();

    private final HostSettings settings;
    private final Map<String, Deadline> taken = new ConcurrentHashMap<>();
    private volatile long spareBytes;
    private volatile @Nullable Deadline fullUntil;

    HostRoom(HostSettings settings) {
        this.settings = settings;
    }

    /** Blocks while the disk is stalled. */
    void measure() {
        long spare = Volume.freeBytes(settings.directory()) - settings.storage().diskReserveBytes();
        if (spare <= 0) {
            fullUntil = Deadline.in(settings.clock(), FULL_MILLIS);
        }
        Deadline until = fullUntil;
        spareBytes = until == null || until.hasPassed() ? spare : 0;
    }

    long spareBytes() {
        return spareBytes;
    }

    void noteTaken(String address) {
        taken.put(address, Deadline.in(settings.clock(), TAKEN_MILLIS));
    }

    void noteListening(String address) {
        taken.remove(address);
    }

    List<String> takenAddresses() {
        taken.values().removeIf(Deadline::hasPassed);
        return List.copyOf(taken.keySet());
    }
}
