package io.ostraka.command.watch;

import static io.ostraka.core.error.ErrorCode.INVALID_RESUME_TOKEN;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import org.bson.BsonString;

/**
 * A position in a change stream, ordered like its events.
 *
 * @param step the event's position within a cross-shard transaction, which orders it before the shard does; otherwise 0
 * @param shard empty for an unsharded replica set or a high-water mark
 * @param row the oplog entry's index within its proposal
 * @param fragment the 1-based fragment of a split event, or 0
 */
public record ResumeToken(long time, int step, String shard, int row, Kind kind, int fragment)
        implements Comparable<ResumeToken> {
    public enum Kind {
        /** After an event. */
        EVENT,
        /** After the event that ended the stream. */
        INVALIDATE,
        /** After everything up to the time. */
        HIGH_WATER
    }

    private static final byte TIMESTAMP = (byte) 0x82;
    private static final byte AFTER_ALL = (byte) 0xFF;

    /** Starts no UTF-8 text, and sorts after every shard name. */
    private static final byte STEP = (byte) 0xFE;

    private static final int LAST_ROW = Integer.MAX_VALUE - 1;
    private static final int HEAD = 1 + Long.BYTES;

    /** The number of bytes after the shard name. */
    private static final int TAIL = 1 + Integer.BYTES + 1 + Integer.BYTES;

    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    /** Returns the position after all events up to a time. */
    public static ResumeToken highWater(long time) {
        return new ResumeToken(time, 0, "", 0, Kind.HIGH_WATER, 0);
    }

    public ResumeToken whole() {
        return new ResumeToken(time, step, shard, row, kind, 0);
    }

    public ResumeToken fragment(int number) {
        return new ResumeToken(time, step, shard, row, kind, number);
    }

    /** Whether this is the token of an event that was read without a router. */
    public boolean isOfReplicaSet() {
        return kind != Kind.HIGH_WATER && shard.isEmpty();
    }

    /** Returns the token that a router gives to the same event, if this one is from a replica set that has become a shard. */
    public ResumeToken assignedTo(String name) {
        return isOfReplicaSet() ? new ResumeToken(time, step, name, row, kind, fragment) : this;
    }

    /** Returns the position just before the event. */
    public ResumeToken before() {
        return row == 0 ? afterStep(step - 1, shard) : new ResumeToken(time, step, shard, row - 1, Kind.INVALIDATE, 0);
    }

    /** Returns the position that this event has among the events of another shard. */
    public ResumeToken on(String other) {
        boolean precedes = new ResumeToken(time, step, other, row, kind, fragment).compareTo(this) < 0;
        return afterStep(precedes ? step : step - 1, other);
    }

    private ResumeToken afterStep(int last, String name) {
        return last < 0 ? highWater(time - 1) : new ResumeToken(time, last, name, LAST_ROW, Kind.INVALIDATE, 0);
    }

    private byte[] bytes() {
        if (kind == Kind.HIGH_WATER) {
            return ByteBuffer.allocate(HEAD + 1)
                    .put(TIMESTAMP)
                    .putLong(time)
                    .put(AFTER_ALL)
                    .array();
        }
        byte[] name = shard.getBytes(StandardCharsets.UTF_8);
        byte[] position = step == 0
                ? new byte[0]
                : ByteBuffer.allocate(1 + Integer.BYTES).put(STEP).putInt(step).array();
        return ByteBuffer.allocate(HEAD + position.length + name.length + TAIL)
                .put(TIMESTAMP)
                .putLong(time)
                .put(position)
                .put(name)
                .put((byte) 0)
                .putInt(row)
                .put((byte) kind.ordinal())
                .putInt(fragment)
                .array();
    }

    /** {@code {_data: hex}}. */
    public RawDocument toRaw() {
        return new RawBuilder(96).put("_data", HEX.formatHex(bytes())).build();
    }

    /** Parses a token, or throws InvalidResumeToken. */
    public static ResumeToken of(RawDocument token) {
        if (token.get("_data") instanceof BsonString text) {
            try {
                byte[] bytes = HEX.parseHex(text.getValue());
                if (bytes.length > HEAD && bytes[0] == TIMESTAMP) {
                    return read(bytes);
                }
            } catch (IllegalArgumentException noHex) {
                throw INVALID_RESUME_TOKEN.because("Bad resume token: _data is no hexadecimal text");
            }
        }
        throw foreign();
    }

    /** Returns the token in an event's {@code _id}. */
    public static ResumeToken ofEvent(RawDocument event) {
        return of(Objects.requireNonNull(event.find("_id")).document());
    }

    private static ResumeToken read(byte[] bytes) {
        ByteBuffer buffer = ByteBuffer.wrap(bytes, 1, bytes.length - 1);
        long time = buffer.getLong();
        if (bytes[HEAD] == AFTER_ALL && bytes.length == HEAD + 1) {
            return highWater(time);
        }
        int nameEnds = bytes.length - TAIL;
        int nameStarts = bytes[HEAD] == STEP ? HEAD + 1 + Integer.BYTES : HEAD;
        if (nameEnds < nameStarts || bytes[nameEnds] != 0) {
            throw foreign();
        }
        int step = nameStarts == HEAD ? 0 : buffer.getInt(HEAD + 1);
        String shard = new String(bytes, nameStarts, nameEnds - nameStarts, StandardCharsets.UTF_8);
        buffer.position(nameEnds + 1);
        int row = buffer.getInt();
        byte kind = buffer.get();
        if (step < 0 || kind < 0 || kind >= Kind.HIGH_WATER.ordinal() || shard.indexOf('\0') >= 0) {
            throw foreign();
        }
        return new ResumeToken(time, step, shard, row, Kind.values()[kind], buffer.getInt());
    }

    private static io.ostraka.core.error.CommandException foreign() {
        return INVALID_RESUME_TOKEN.because("Bad resume token: it was not generated by Ostraka");
    }

    @Override
    public int compareTo(ResumeToken other) {
        return time != other.time
                ? Long.compareUnsigned(time, other.time)
                : Arrays.compareUnsigned(bytes(), other.bytes());
    }
}
