package io.ostraka.node.apply;

import io.ostraka.node.change.Change;
import io.ostraka.replication.LogEntry;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a copy of each applied batch while a backup holds a lease. The log is a byte stream of {@link RedoRecord}s. It
 * depends only on what was applied, so its offsets and leases are the same on all members. Not thread-safe.
 */
@NullMarked
public final class RedoLog {
    public static final int MAX_LEASES = 8;

    private static final byte[] STATE_KEY = {'b'};
    private static final int PIECE_BYTES = 1 << 20;

    /** Range deletions slow reads, so archived bytes are deleted in large steps. */
    private static final int TRUNCATION_BYTES = 8 << 20;

    private record Lease(long from, long expiresSeconds, long maxBytes) {}

    private final Map<UUID, Lease> leases = new LinkedHashMap<>();
    private long start;
    private long end;
    private boolean disabled;
    private boolean truncationRequested;

    private RedoLog() {}

    /** Returns the log's state in a snapshot. */
    public static RedoLog load(StoreSnapshot snapshot) {
        RedoLog log = new RedoLog();
        byte[] stored = snapshot.get(Family.META, STATE_KEY);
        if (stored != null) {
            ByteBuffer in = ByteBuffer.wrap(stored);
            log.start = in.getLong();
            log.end = in.getLong();
            while (in.hasRemaining()) {
                log.leases.put(
                        new UUID(in.getLong(), in.getLong()), new Lease(in.getLong(), in.getLong(), in.getLong()));
            }
        }
        return log;
    }

    public long end() {
        return end;
    }

    /** Whether any part of the log before an offset is stored. */
    public boolean hasBytesBefore(long offset) {
        return start < Math.min(end, offset);
    }

    /** Makes the next append delete all archived bytes, however few they are. */
    void requestTruncation() {
        truncationRequested = true;
    }

    /** Returns the first offset that a lease retains, or empty if the lease has ended. */
    public Optional<Long> retainedFrom(UUID lease) {
        return Optional.ofNullable(leases.get(lease)).map(Lease::from);
    }

    /** Returns up to 2 MB of the log, or nothing unless a stored piece starts at {@code from}. */
    public static byte[] read(StoreSnapshot snapshot, long from, long to) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (Rows rows = snapshot.rows(Family.META, key(from), key(Math.max(from, to)))) {
            for (boolean valid = rows.first() && Arrays.equals(rows.key(), key(from));
                    valid && out.size() < PIECE_BYTES;
                    valid = rows.next()) {
                out.writeBytes(rows.value());
            }
        }
        return out.toByteArray();
    }

    void update(Change.RedoLease change, long time) {
        Lease held = leases.get(change.id());
        if (change.seconds() == 0) {
            leases.remove(change.id());
        } else if (held != null || (change.from() < 0 && !disabled && leases.size() < MAX_LEASES)) {
            long from = held == null ? end : Math.clamp(change.from(), held.from(), end);
            leases.put(change.id(), new Lease(from, (time >>> 32) + change.seconds(), change.maxBytes()));
        }
    }

    void append(Batch batch, long previous, long time, List<LogEntry> entries) {
        if ((leases.isEmpty() && start == end) || previous == time) {
            return;
        }
        leases.values()
                .removeIf(lease -> (time >>> 32) > lease.expiresSeconds() || end - lease.from() > lease.maxBytes());
        if (!leases.isEmpty()) {
            byte[] record = new RedoRecord(previous, time, entries).encode();
            for (int at = 0; at < record.length; at += PIECE_BYTES) {
                batch.put(
                        Family.META,
                        key(end + at),
                        Arrays.copyOfRange(record, at, Math.min(record.length, at + PIECE_BYTES)));
            }
            end += record.length;
        }
        truncateAndStore(batch);
    }

    void disable(Batch batch) {
        disabled = true;
        leases.clear();
        truncateAndStore(batch);
    }

    private void truncateAndStore(Batch batch) {
        long needed = leases.values().stream().mapToLong(Lease::from).min().orElse(end);
        if (needed - start >= (leases.isEmpty() || truncationRequested ? 1 : TRUNCATION_BYTES)) {
            batch.deleteRange(Family.META, key(start), key(needed));
            start = needed;
        }
        truncationRequested = false;
        ByteBuffer out = ByteBuffer.allocate(Long.BYTES * (2 + 5 * leases.size()))
                .putLong(start)
                .putLong(end);
        leases.forEach((id, lease) -> out.putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .putLong(lease.from())
                .putLong(lease.expiresSeconds())
                .putLong(lease.maxBytes()));
        batch.put(Family.META, STATE_KEY, out.array());
    }

    private static byte[] key(long offset) {
        return ByteBuffer.allocate(1 + Long.BYTES)
                .put((byte) 'r')
                .putLong(offset)
                .array();
    }
}
