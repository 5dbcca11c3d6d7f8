package io.ostraka.core.placement;

import static io.ostraka.core.error.ErrorCode.PROTOCOL_ERROR;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Chunks as bytes, as config servers send them to routers and shards. Big-endian.
 *
 * <table>
 * <caption>Format 1, since 0.1; a number is written in groups of seven bits, the lowest first, the top bit set in all but the last</caption>
 * <tr><td>byte</td><td>format, 1</td></tr>
 * <tr><td>number, then for each: number, bytes</td><td>the shards' names: count, then length and UTF-8</td></tr>
 * <tr><td>number, then for each:</td><td>the chunks in order of keys: count, then</td></tr>
 * <tr><td>byte</td><td>1 if it begins where the one before ends; 0, and its lower end follows</td></tr>
 * <tr><td>number, number, bytes</td><td>its upper end: bytes shared with the bound written before, how many follow, those</td></tr>
 * <tr><td>number</td><td>the owner's place among the names</td></tr>
 * <tr><td>long</td><td>the version, {@link PlacementVersion#asLong}</td></tr>
 * </table>
 */
public final class ChunkCodec {
    private static final byte FORMAT = 1;

    private ChunkCodec() {}

    /** @param chunks in order of keys */
    public static byte[] encode(List<Chunk> chunks) {
        Map<ShardId, Integer> places = new LinkedHashMap<>();
        for (Chunk chunk : chunks) {
            places.putIfAbsent(chunk.owner(), places.size());
        }
        Writer out = new Writer(64 + 32 * chunks.size());
        out.put(FORMAT);
        out.number(places.size());
        for (ShardId shard : places.keySet()) {
            byte[] name = shard.name().getBytes(StandardCharsets.UTF_8);
            out.number(name.length);
            out.bytes(name, 0);
        }
        out.number(chunks.size());
        byte[] end = new byte[0];
        for (Chunk chunk : chunks) {
            KeyRange range = chunk.range();
            boolean follows = Arrays.equals(range.min(), end);
            out.put((byte) (follows ? 1 : 0));
            if (!follows) {
                out.bound(range.min(), end);
            }
            out.bound(range.max(), range.min());
            out.number(places.get(chunk.owner()));
            out.version(chunk.version());
            end = range.max();
        }
        return out.written();
    }

    /** @throws io.ostraka.core.error.CommandException 17 ProtocolError for a format this program does not know */
    public static List<Chunk> decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        byte format = in.get();
        if (format != FORMAT) {
            throw PROTOCOL_ERROR.because(
                    "Received chunk metadata in format %d, but this release supports format %d. Upgrade this process.",
                    format, FORMAT);
        }
        ShardId[] names = new ShardId[number(in)];
        for (int i = 0; i < names.length; i++) {
            byte[] name = new byte[number(in)];
            in.get(name);
            names[i] = new ShardId(new String(name, StandardCharsets.UTF_8));
        }
        int count = number(in);
        List<Chunk> chunks = new ArrayList<>(count);
        byte[] end = new byte[0];
        for (int i = 0; i < count; i++) {
            byte[] min = in.get() == 1 ? end : bound(in, end);
            end = bound(in, min);
            chunks.add(new Chunk(new KeyRange(min, end), names[number(in)], in.getLong()));
        }
        return chunks;
    }

    private static int number(ByteBuffer in) {
        int value = 0;
        int shift = 0;
        byte next;
        do {
            next = in.get();
            value |= (next & 0x7F) << shift;
            shift += 7;
        } while (next < 0);
        return value;
    }

    private static byte[] bound(ByteBuffer in, byte[] before) {
        int shared = number(in);
        byte[] bound = Arrays.copyOf(before, shared + number(in));
        in.get(bound, shared, bound.length - shared);
        return bound;
    }

    /** Bytes being written, as many as there are. */
    private static final class Writer {
        private static final int LONGEST_NUMBER = 5;

        private ByteBuffer out;

        Writer(int expected) {
            out = ByteBuffer.allocate(expected);
        }

        private void room(int bytes) {
            if (out.remaining() < bytes) {
                ByteBuffer larger = ByteBuffer.allocate(2 * out.capacity() + bytes);
                out = larger.put(out.flip());
            }
        }

        void put(byte value) {
            room(1);
            out.put(value);
        }

        void number(int value) {
            room(LONGEST_NUMBER);
            int left = value;
            while (left > 0x7F) {
                out.put((byte) (left | 0x80));
                left >>>= 7;
            }
            out.put((byte) left);
        }

        void version(long value) {
            room(Long.BYTES);
            out.putLong(value);
        }

        void bytes(byte[] value, int from) {
            room(value.length - from);
            out.put(value, from, value.length - from);
        }

        void bound(byte[] value, byte[] before) {
            int shared = Arrays.mismatch(value, before);
            int same = shared < 0 ? value.length : shared;
            number(same);
            number(value.length - same);
            bytes(value, same);
        }

        byte[] written() {
            return Arrays.copyOf(out.array(), out.position());
        }
    }
}
