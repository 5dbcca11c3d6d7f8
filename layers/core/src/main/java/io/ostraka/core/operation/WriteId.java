package io.ostraka.core.operation;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Identifies a command that can write several documents, in the oplog entries of every shard that it reaches.
 *
 * @param start a cluster time before all of its writes, so that a backward scan knows when it has seen them all
 * @param tag distinguishes the commands with one start
 */
@NullMarked
public record WriteId(BsonTimestamp start, int tag) {
    public static final int BYTES = Long.BYTES + Integer.BYTES;

    public static WriteId of(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new WriteId(new BsonTimestamp(in.getLong()), in.getInt());
    }

    public byte[] toBytes() {
        return ByteBuffer.allocate(BYTES).putLong(start.getValue()).putInt(tag).array();
    }

    @Override
    public String toString() {
        return HexFormat.of().formatHex(toBytes());
    }
}
