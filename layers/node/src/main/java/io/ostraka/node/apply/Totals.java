package io.ostraka.node.apply;

import io.ostraka.node.change.Change;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.storage.Keys;
import java.nio.ByteBuffer;
import java.util.OptionalLong;

/**
 * The counters of one collection.
 *
 * @param all documents there are, owned or not
 * @param notOwned those this shard does not own
 */
public record Totals(DocumentSum all, DocumentSum notOwned) {
    public static final Totals ZERO = new Totals(DocumentSum.NONE, DocumentSum.NONE);

    private static final byte VERSION = 1;
    private static final int COUNTER_BYTES = 49;
    private static final int DELETED_OFFSET = COUNTER_BYTES + Long.BYTES;

    Totals plus(Change.Count count) {
        return new Totals(all.plus(count.all()), notOwned.plus(count.unowned()));
    }

    /** All there are, owned or not. */
    public long documents() {
        return all.documents();
    }

    public long bytes() {
        return all.bytes();
    }

    public long unowned() {
        return notOwned.documents();
    }

    public long unownedBytes() {
        return notOwned.bytes();
    }

    /** Documents this shard owns: what {@code count} answers. */
    public long owned() {
        return documents() - unowned();
    }

    public DocumentSum ownedSum() {
        return all.minus(notOwned);
    }

    public long ownedBytes() {
        return bytes() - unownedBytes();
    }

    /** Returns the highest record number that a collection has had, unless an earlier release wrote the counters. */
    static OptionalLong lastRecord(byte[] stored) {
        return stored.length > COUNTER_BYTES
                ? OptionalLong.of(Keys.getLong(stored, COUNTER_BYTES))
                : OptionalLong.empty();
    }

    static long deletedBytes(byte[] stored) {
        return stored.length > DELETED_OFFSET ? Keys.getLong(stored, DELETED_OFFSET) : 0;
    }

    byte[] encode(long lastRecord, long deletedBytes) {
        ByteBuffer buffer = ByteBuffer.allocate(DELETED_OFFSET + Long.BYTES).put(VERSION);
        put(buffer, all);
        put(buffer, notOwned);
        return buffer.putLong(lastRecord).putLong(deletedBytes).array();
    }

    private static void put(ByteBuffer buffer, DocumentSum sum) {
        buffer.putLong(sum.documents()).putLong(sum.bytes()).putLong(sum.hashes());
    }

    static Totals decode(byte[] bytes) {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        if (buffer.get() != VERSION) {
            throw new IllegalArgumentException("counters have version " + bytes[0] + "; this program reads 1");
        }
        return new Totals(sum(buffer), sum(buffer));
    }

    private static DocumentSum sum(ByteBuffer buffer) {
        return new DocumentSum(buffer.getLong(), buffer.getLong(), buffer.getLong());
    }
}
