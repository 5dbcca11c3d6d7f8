package io.ostraka.core.bson;

import io.ostraka.core.error.MessageJson;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Formattable;
import java.util.Formatter;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/**
 * A BSON document (or array) as a view over bytes. Immutable by agreement: nobody writes to an array that a
 * RawDocument looks at. Field order and duplicate fields stay as they were sent.
 *
 * <p>The bytes must have been checked by {@link BsonCheck} once, where they entered the process; nothing here checks
 * them again.
 */
public final class RawDocument implements Comparable<RawDocument>, Formattable {
    /** The document without fields. */
    public static final RawDocument EMPTY = new RawDocument(new byte[] {5, 0, 0, 0, 0}, 0);

    private final byte[] bytes;
    private final int offset;

    /** Null if there is none. */
    private final RawDocument metadata;

    private RawDocument(byte[] bytes, int offset) {
        this(bytes, offset, null);
    }

    private RawDocument(byte[] bytes, int offset, RawDocument metadata) {
        this.metadata = metadata;
        this.bytes = bytes;
        this.offset = offset;
    }

    /** The document that begins at the array's start. The array is shared, not copied. */
    public static RawDocument of(byte[] bytes) {
        return new RawDocument(bytes, 0);
    }

    /** The document that begins at an offset; its length is read from there. The array is shared, not copied. */
    public static RawDocument at(byte[] bytes, int offset) {
        return new RawDocument(bytes, offset);
    }

    /** Encodes a decoded document. */
    public static RawDocument of(BsonDocument document) {
        return new RawBuilder().fields(document).build();
    }

    /** Bytes of the whole document, with its length and its closing zero. */
    public int size() {
        return Bytes.getInt(bytes, offset);
    }

    /** The array looked at; the document begins at {@link #offset}. */
    public byte[] array() {
        return bytes;
    }

    public int offset() {
        return offset;
    }

    /** The document's bytes alone: the array itself where it holds nothing else. */
    public byte[] toByteArray() {
        int size = size();
        return offset == 0 && bytes.length == size ? bytes : Arrays.copyOfRange(bytes, offset, offset + size);
    }

    /** A view that keeps no bytes alive but its own. */
    public RawDocument compact() {
        return offset == 0 && bytes.length == size() ? this : new RawDocument(toByteArray(), 0, metadata);
    }

    /** Returns the values that a query has attached, such as a text score. They are no part of the bytes or of equality. */
    public RawDocument metadata() {
        return metadata == null ? EMPTY : metadata;
    }

    public RawDocument withMetadata(RawDocument attached) {
        return metadata == null && attached.isEmpty() ? this : new RawDocument(bytes, offset, attached);
    }

    public int sizeWithMetadata() {
        return size() + (metadata == null ? 0 : metadata.size());
    }

    /** Returns the document's bytes followed by those of its metadata, for a temporary file. */
    public byte[] pack() {
        if (metadata == null) {
            return toByteArray();
        }
        return ByteBuffer.allocate(sizeWithMetadata())
                .put(bytes, offset, size())
                .put(metadata.toByteArray())
                .array();
    }

    /** Reads the result of {@link #pack}, which fills an array from an offset to its end. */
    public static RawDocument unpack(byte[] bytes, int offset) {
        int end = offset + Bytes.getInt(bytes, offset);
        return new RawDocument(
                        bytes,
                        offset,
                        end == bytes.length ? null : at(bytes, end).compact())
                .compact();
    }

    public boolean isEmpty() {
        return size() == 5;
    }

    /** A cursor before the first element. */
    public RawCursor cursor() {
        return new RawCursor(bytes, offset);
    }

    /** A cursor on the first element of a name (no dots), or null. */
    public RawCursor find(String name) {
        RawCursor cursor = cursor();
        while (cursor.next()) {
            if (cursor.nameEquals(name)) {
                return cursor;
            }
        }
        return null;
    }

    /** Counts the fields, or the elements of an array, by scanning them. */
    public int count() {
        int count = 0;
        for (RawCursor element = cursor(); element.next(); ) {
            count++;
        }
        return count;
    }

    /** The value of the first element of a name, decoded, or null. */
    public BsonValue get(String name) {
        RawCursor cursor = find(name);
        return cursor == null ? null : cursor.value();
    }

    /** The name of the first field, or null in an empty document. A command's name is its first field. */
    public String firstName() {
        RawCursor cursor = cursor();
        return cursor.next() ? cursor.name() : null;
    }

    /** Whether the first field has this name. */
    public boolean startsWith(String name) {
        RawCursor cursor = cursor();
        return cursor.next() && cursor.nameEquals(name);
    }

    /** Decodes the whole document. Iteration sees every occurrence of a repeated name, lookup the first. */
    public BsonDocument toBson() {
        Decoding.before(bytes, offset, false);
        return decode();
    }

    /** Decodes the document without announcing it to {@link Decoding}. */
    BsonDocument decode() {
        BsonDocument document = new BsonDocument();
        for (RawCursor field = cursor(); field.next(); ) {
            String name = field.name();
            BsonValue value = field.decode();
            BsonValue earlier = document.put(name, value);
            if (earlier != null) {
                RepeatedFields all = new RepeatedFields();
                all.putAll(document.append(name, earlier));
                all.add(name, value);
                while (field.next()) {
                    all.add(field.name(), field.decode());
                }
                return all;
            }
        }
        return document;
    }

    /** The same bytes, not the same meaning: 1 and 1.0 differ. */
    @Override
    public boolean equals(Object other) {
        return this == other
                || (other instanceof RawDocument that
                        && Arrays.equals(
                                bytes, offset, offset + size(), that.bytes, that.offset, that.offset + that.size()));
    }

    @Override
    public int hashCode() {
        int hash = 1;
        int end = offset + size();
        int at = offset;
        for (; at + Long.BYTES <= end; at += Long.BYTES) {
            hash = Long.hashCode((hash + Bytes.getLong(bytes, at)) * 0x9E3779B97F4A7C15L);
        }
        for (; at < end; at++) {
            hash = 31 * hash + bytes[at];
        }
        return hash;
    }

    /** Relaxed Extended JSON, for logs and messages. */
    @Override
    public String toString() {
        return toBson().toJson();
    }

    /** Orders by bytes. It keeps hash tables fast when a client chooses keys that collide. */
    @Override
    public int compareTo(RawDocument other) {
        return Arrays.compare(bytes, offset, offset + size(), other.bytes, other.offset, other.offset + other.size());
    }

    /** Shortens a large document in a message. */
    @Override
    public void formatTo(Formatter formatter, int flags, int width, int precision) {
        String json = MessageJson.of(toBson());
        formatter.format("%s", precision < 0 ? json : json.substring(0, Math.min(precision, json.length())));
    }
}
