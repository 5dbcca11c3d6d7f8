package io.ostraka.core.bson;

import io.ostraka.core.error.ErrorCode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import org.bson.BsonBinary;
import org.bson.BsonBinaryWriter;
import org.bson.BsonDocument;
import org.bson.BsonJavaScriptWithScope;
import org.bson.BsonSerializationException;
import org.bson.BsonValue;
import org.bson.codecs.BsonValueCodec;
import org.bson.codecs.EncoderContext;
import org.bson.io.BasicOutputBuffer;

/**
 * Builds a {@link RawDocument} field by field, copying raw elements where there are any. One thread; {@link #build}
 * ends its use.
 */
public final class RawBuilder {
    private static final BsonValueCodec LIBRARY = new BsonValueCodec();

    /** Stages can nest a document further each time. */
    private static final int MAX_DEPTH = 1024;

    private byte[] bytes;
    private int length;
    /** Where what is open begins. */
    private int[] open = new int[4];

    private int depth;

    public RawBuilder() {
        this(256);
    }

    /** @param expectedSize a guess, in bytes */
    public RawBuilder(int expectedSize) {
        bytes = new byte[Math.max(16, expectedSize)];
        begin();
    }

    private void begin() {
        if (depth == open.length) {
            open = Arrays.copyOf(open, 2 * depth);
        }
        open[depth++] = length;
        reserve(4);
        length += 4;
    }

    private void end() {
        reserve(1);
        bytes[length++] = 0;
        int at = open[--depth];
        Bytes.putInt(bytes, at, length - at);
    }

    /** Makes room for so many further bytes at once, where that is known. */
    public void expect(int more) {
        if (bytes.length - length < more) {
            bytes = Arrays.copyOf(bytes, length + more);
        }
    }

    private void reserve(int more) {
        if (bytes.length - length < more) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, length + more));
        }
    }

    private void header(byte type, String name) {
        int chars = name.length();
        reserve(chars + 2);
        bytes[length++] = type;
        for (int i = 0; i < chars; i++) {
            char c = name.charAt(i);
            if (c >= 0x80) {
                rest(name.substring(i).getBytes(StandardCharsets.UTF_8));
                break;
            }
            bytes[length++] = (byte) c;
        }
        bytes[length++] = 0;
    }

    /** Of a name that is not all ASCII. */
    private void rest(byte[] utf8) {
        reserve(utf8.length + 1);
        System.arraycopy(utf8, 0, bytes, length, utf8.length);
        length += utf8.length;
    }

    /** Copies an element as it is, name and value. */
    public RawBuilder element(RawCursor from) {
        reserve(from.elementSize());
        System.arraycopy(from.array(), from.elementOffset(), bytes, length, from.elementSize());
        length += from.elementSize();
        return this;
    }

    /** Copies an element's value under another name. */
    public RawBuilder value(String name, RawCursor from) {
        header(from.typeByte(), name);
        reserve(from.valueSize());
        System.arraycopy(from.array(), from.valueOffset(), bytes, length, from.valueSize());
        length += from.valueSize();
        return this;
    }

    /** Copies the value of one element under the name of another. */
    public RawBuilder value(RawCursor named, RawCursor from) {
        header(from.typeByte(), named);
        reserve(from.valueSize());
        System.arraycopy(from.array(), from.valueOffset(), bytes, length, from.valueSize());
        length += from.valueSize();
        return this;
    }

    /** Opens a document or an array with the name and the type of an element. */
    public RawBuilder openLike(RawCursor container) {
        header(container.typeByte(), container);
        begin();
        return this;
    }

    private void header(byte type, RawCursor named) {
        int size = named.nameLength() + 1;
        reserve(size + 1);
        bytes[length++] = type;
        System.arraycopy(named.array(), named.nameOffset(), bytes, length, size);
        length += size;
    }

    /** Removes the elements that were added since {@link #size} had this value. They must all be closed. */
    public void truncate(int size) {
        length = size;
    }

    /** Copies all elements of a document, in order. */
    public RawBuilder elements(RawDocument document) {
        int size = document.size() - 5;
        reserve(size);
        System.arraycopy(document.array(), document.offset() + 4, bytes, length, size);
        length += size;
        return this;
    }

    public RawBuilder put(String name, RawDocument document) {
        return nested((byte) 0x03, name, document);
    }

    /** Puts bytes of an array, as {@link RawCursor#document} gives them. */
    public RawBuilder putArray(String name, RawDocument array) {
        return nested((byte) 0x04, name, array);
    }

    private RawBuilder nested(byte type, String name, RawDocument document) {
        header(type, name);
        int size = document.size();
        reserve(size);
        System.arraycopy(document.array(), document.offset(), bytes, length, size);
        length += size;
        return this;
    }

    public RawBuilder put(String name, String value) {
        return string(name, value.getBytes(StandardCharsets.UTF_8));
    }

    private RawBuilder string(String name, byte[] utf8) {
        header((byte) 0x02, name);
        return stringValue(utf8);
    }

    private RawBuilder stringValue(byte[] utf8) {
        reserve(utf8.length + 5);
        Bytes.putInt(bytes, length, utf8.length + 1);
        System.arraycopy(utf8, 0, bytes, length + 4, utf8.length);
        length += utf8.length + 5;
        bytes[length - 1] = 0;
        return this;
    }

    public RawBuilder put(String name, int value) {
        header((byte) 0x10, name);
        reserve(4);
        Bytes.putInt(bytes, length, value);
        length += 4;
        return this;
    }

    public RawBuilder put(String name, long value) {
        return eight((byte) 0x12, name, value);
    }

    public RawBuilder put(String name, double value) {
        return eight((byte) 0x01, name, Double.doubleToRawLongBits(value));
    }

    private RawBuilder eight(byte type, String name, long value) {
        header(type, name);
        reserve(8);
        Bytes.putLong(bytes, length, value);
        length += 8;
        return this;
    }

    public RawBuilder put(String name, boolean value) {
        header((byte) 0x08, name);
        reserve(1);
        bytes[length++] = (byte) (value ? 1 : 0);
        return this;
    }

    /** Puts any decoded value. */
    public RawBuilder put(String name, BsonValue value) {
        switch (value.getBsonType()) {
            case STRING -> string(name, MalformedString.bytesOf(value));
            case INT32 -> put(name, value.asInt32().getValue());
            case INT64 -> put(name, value.asInt64().getValue());
            case DOUBLE -> put(name, value.asDouble().getValue());
            case BOOLEAN -> put(name, value.asBoolean().getValue());
            case DATE_TIME -> eight((byte) 0x09, name, value.asDateTime().getValue());
            case TIMESTAMP -> eight((byte) 0x11, name, value.asTimestamp().getValue());
            case OBJECT_ID ->
                bytes((byte) 0x07, name, value.asObjectId().getValue().toByteArray());
            case BINARY -> binary(name, value.asBinary());
            case NULL -> header((byte) 0x0A, name);
            case DOCUMENT -> openDocument(name).fields(value.asDocument()).close();
            case ARRAY -> {
                if (value instanceof EncodedValue view) {
                    return putArray(name, view.raw());
                }
                openArray(name).checkDepth();
                int position = 0;
                for (BsonValue element : value.asArray()) {
                    put(Integer.toString(position++), element);
                }
                close();
            }
            case JAVASCRIPT_WITH_SCOPE -> codeWithScope(name, value.asJavaScriptWithScope());
            default -> byLibrary(name, value);
        }
        return this;
    }

    /** Appends all fields of a decoded document. */
    RawBuilder fields(BsonDocument document) {
        checkDepth();
        if (document instanceof EncodedValue view) {
            return elements(view.raw());
        }
        for (Map.Entry<String, BsonValue> field : document.entrySet()) {
            if (field.getKey().indexOf('\0') >= 0) {
                throw new BsonSerializationException("A field name cannot contain a null character");
            }
            put(field.getKey(), field.getValue());
        }
        return this;
    }

    private void checkDepth() {
        if (depth > MAX_DEPTH) {
            throw ErrorCode.OVERFLOW.because("A computed document exceeds the maximum nesting depth");
        }
    }

    private void codeWithScope(String name, BsonJavaScriptWithScope value) {
        header((byte) 0x0F, name);
        int start = length;
        reserve(4);
        length += 4;
        stringValue(value.getCode().getBytes(StandardCharsets.UTF_8));
        begin();
        fields(value.getScope());
        end();
        Bytes.putInt(bytes, start, length - start);
    }

    private void byLibrary(String name, BsonValue value) {
        BasicOutputBuffer buffer = new BasicOutputBuffer(64);
        try (BsonBinaryWriter writer = new BsonBinaryWriter(buffer)) {
            writer.writeStartDocument();
            writer.writeName(name);
            LIBRARY.encode(writer, value, EncoderContext.builder().build());
            writer.writeEndDocument();
        }
        elements(RawDocument.at(buffer.getInternalBuffer(), 0));
    }

    private void bytes(byte type, String name, byte[] value) {
        header(type, name);
        reserve(value.length);
        System.arraycopy(value, 0, bytes, length, value.length);
        length += value.length;
    }

    private void binary(String name, BsonBinary value) {
        byte[] data = OldBinary.contentOf(value);
        header((byte) 0x05, name);
        reserve(data.length + 5);
        Bytes.putInt(bytes, length, data.length);
        bytes[length + 4] = value.getType();
        System.arraycopy(data, 0, bytes, length + 5, data.length);
        length += data.length + 5;
    }

    /** Appends a binary field and returns its content, which the caller fills before it appends anything else. */
    public ByteBuffer reserveBinary(String name, int size) {
        header((byte) 0x05, name);
        reserve(size + 5);
        Bytes.putInt(bytes, length, size);
        length += size + 5;
        return ByteBuffer.wrap(bytes, length - size, size).slice();
    }

    /** Opens a document; what follows goes into it until {@link #close}. */
    public RawBuilder openDocument(String name) {
        header((byte) 0x03, name);
        begin();
        return this;
    }

    /** Opens an array; its elements' names are "0", "1" and so on, given by the caller. */
    public RawBuilder openArray(String name) {
        header((byte) 0x04, name);
        begin();
        return this;
    }

    /** Closes what was opened last. */
    public RawBuilder close() {
        end();
        return this;
    }

    /** Bytes written so far. */
    public int size() {
        return length;
    }

    /** Closes everything. The builder must not be used afterwards. */
    public RawDocument build() {
        RawDocument document = buildShortLived();
        return bytes.length == length ? document : RawDocument.of(Arrays.copyOf(bytes, length));
    }

    /** Closes everything, and returns a cursor on the first field. The builder must not be used afterwards. */
    public RawCursor buildValue() {
        RawCursor first = buildShortLived().cursor();
        first.next();
        return first;
    }

    /** Like {@link #build} without a copy, for what is not kept: the array may be longer than the document. */
    public RawDocument buildShortLived() {
        while (depth > 0) {
            end();
        }
        return RawDocument.of(bytes);
    }
}
