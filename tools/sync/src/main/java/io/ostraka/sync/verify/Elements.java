package io.ostraka.sync.verify;

import io.ostraka.sync.client.DocumentId;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.bson.BsonBinary;
import org.bson.BsonBinaryReader;
import org.bson.BsonType;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the fields of a document as bytes, with the driver's parser. The copier uses the server's parser, so that a
 * defect in one cannot hide its own effect.
 */
@NullMarked
final class Elements {
    private static final ByteBuffer ID = ByteBuffer.wrap("_id\0".getBytes(StandardCharsets.UTF_8));
    private static final int HEADER_BYTES = 4;

    /** A field. Its name includes the terminating zero. */
    record Element(BsonType type, ByteBuffer name, ByteBuffer value) {}

    private Elements() {}

    /** Returns the fields in order, up to and including the first that matches {@code last}. */
    static List<Element> read(ByteBuffer document, Predicate<Element> last) {
        List<Element> elements = new ArrayList<>();
        ByteBuffer bytes = document.slice();
        try (BsonBinaryReader reader = new BsonBinaryReader(bytes.duplicate())) {
            reader.readStartDocument();
            int start = HEADER_BYTES;
            while (reader.readBsonType() != BsonType.END_OF_DOCUMENT) {
                BsonType type = reader.getCurrentBsonType();
                reader.skipName();
                int valueStart = reader.getBsonInput().getPosition();
                reader.skipValue();
                int end = reader.getBsonInput().getPosition();
                elements.add(new Element(
                        type,
                        bytes.slice(start + 1, valueStart - start - 1),
                        bytes.slice(valueStart, end - valueStart)));
                if (last.test(elements.getLast())) {
                    break;
                }
                start = end;
            }
        }
        return elements;
    }

    static DocumentId id(RawBsonDocument document) {
        Predicate<Element> isId = element -> element.name().equals(ID);
        Element id = read(document.getByteBuffer().asNIO(), isId).stream()
                .filter(isId)
                .findFirst()
                .orElseGet(() -> new Element(BsonType.NULL, ID, ByteBuffer.allocate(0)));
        return new DocumentId(new BsonBinary(write(List.of(id))));
    }

    /** Returns the other fields than {@code _id}, sorted by name at every level. */
    static RawBsonDocument sortedWithoutId(RawBsonDocument document) {
        return new RawBsonDocument(sorted(
                document.getByteBuffer().asNIO(), element -> !element.name().equals(ID)));
    }

    private static byte[] sorted(ByteBuffer document, Predicate<Element> kept) {
        return write(read(document, _ -> false).stream()
                .filter(kept)
                .sorted(Comparator.comparing(Element::name))
                .map(element -> element.type().isContainer()
                        ? new Element(
                                element.type(), element.name(), ByteBuffer.wrap(sorted(element.value(), _ -> true)))
                        : element)
                .toList());
    }

    private static byte[] write(List<Element> elements) {
        int size = HEADER_BYTES
                + elements.stream()
                        .mapToInt(each ->
                                1 + each.name().remaining() + each.value().remaining())
                        .sum()
                + 1;
        byte[] bytes = new byte[size];
        ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).putInt(size);
        for (Element element : elements) {
            out.put((byte) element.type().getValue())
                    .put(element.name().duplicate())
                    .put(element.value().duplicate());
        }
        return bytes;
    }
}
