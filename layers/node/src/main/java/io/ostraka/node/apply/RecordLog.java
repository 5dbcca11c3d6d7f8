package io.ostraka.node.apply;

import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The numbers of the records that each proposal wrote in a collection with search indexes. It is stored with the writes and is the
 * same on all members, so an index can resume from a position. Unlike the oplog, it covers clones, purges and hidden collections.
 */
@NullMarked
public record RecordLog(int collection) {
    /**
     * The end of an entry.
     *
     * @param count the writes logged so far
     * @param time the entry's cluster time, which distinguishes it from that of another history
     */
    public record Position(long count, long time) {}

    /** The records that one proposal put or deleted. */
    public record Written(Position end, List<Long> numbers) {}

    private static final int PREFIX_BYTES = 1 + Integer.BYTES;

    /** Returns the end of the log, if the collection has one. */
    public Optional<Position> head(StoreSnapshot store) {
        return Optional.ofNullable(store.get(Family.META, headKey()))
                .map(stored -> new Position(Keys.getLong(stored, 0), Keys.getLong(stored, Long.BYTES)));
    }

    /** Whether the log has every entry after a position. */
    public boolean continues(StoreSnapshot store, Position position) {
        byte[] entry = store.get(Family.META, key(position.count()));
        return entry != null && Keys.getLong(entry, 0) == position.time();
    }

    /** Returns the next entries, until they have {@code enough} numbers. */
    public List<Written> after(StoreSnapshot store, Position position, int enough) {
        List<Written> entries = new ArrayList<>();
        try (Rows rows = store.rows(Family.META, key(position.count() + 1), key(Long.MAX_VALUE))) {
            long count = position.count();
            for (boolean found = rows.first(); found && count - position.count() < enough; found = rows.next()) {
                count = Keys.getLong(rows.key(), PREFIX_BYTES);
                LongBuffer value = ByteBuffer.wrap(rows.value()).asLongBuffer();
                entries.add(new Written(
                        new Position(count, value.get(0)),
                        IntStream.range(1, value.limit()).mapToObj(value::get).toList()));
            }
        }
        return entries;
    }

    /** Returns the records that were written after a time, unless they are more than {@code limit} or the log starts later. */
    public Optional<Set<Long>> writtenAfter(StoreSnapshot store, long time, int limit) {
        Set<Long> numbers = new HashSet<>();
        try (Rows rows = store.rows(Family.META, key(0), key(Long.MAX_VALUE))) {
            for (boolean found = rows.last(); found; found = rows.previous()) {
                LongBuffer value = ByteBuffer.wrap(rows.value()).asLongBuffer();
                if (Long.compareUnsigned(value.get(), time) <= 0) {
                    return Optional.of(numbers);
                }
                if (numbers.size() + value.remaining() > limit) {
                    break;
                }
                while (value.hasRemaining()) {
                    numbers.add(value.get());
                }
            }
        }
        return Optional.empty();
    }

    /** Adds an entry. Only the one that starts a log may be empty. */
    void append(Batch batch, StoreSnapshot store, long time, long[] numbers) {
        byte[] head = batch.get(store, Family.META, headKey());
        long count = (head == null ? 0 : Keys.getLong(head, 0)) + numbers.length;
        ByteBuffer entry = ByteBuffer.allocate((1 + numbers.length) * Long.BYTES);
        entry.asLongBuffer().put(time).put(numbers);
        batch.put(Family.META, key(count), entry.array());
        batch.put(
                Family.META,
                headKey(),
                ByteBuffer.allocate(2 * Long.BYTES).putLong(count).putLong(time).array());
    }

    /** Deletes the entries before the one that ends at a position. */
    void truncate(Batch batch, LogTruncator truncator, StoreSnapshot store, Position position) {
        if (position.count() > 0 && continues(store, position)) {
            truncator.truncate(batch, Family.META, key(0), key(position.count()));
        }
    }

    void delete(Batch batch, LogTruncator truncator) {
        batch.delete(Family.META, headKey());
        truncator.delete(batch, Family.META, key(0), key(Long.MAX_VALUE));
    }

    private byte[] headKey() {
        return Arrays.copyOf(key(0), PREFIX_BYTES);
    }

    private byte[] key(long count) {
        return ByteBuffer.allocate(PREFIX_BYTES + Long.BYTES)
                .put((byte) 'w')
                .putInt(collection)
                .putLong(count)
                .array();
    }
}
