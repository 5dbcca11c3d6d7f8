package io.ostraka.acceptance.security;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonBinary;

/** A way to make one field of a request oversized, deeply nested or repeated. */
enum Distortion {
    STRING,
    BINARY,
    WORDS,
    DIGITS,
    PATH,
    LONG_NAME,
    PATH_NAMES,
    NUMBERS,
    DOCUMENTS,
    FIELDS,
    DUPLICATES,
    SIBLINGS,
    DEEP,
    TOO_DEEP,
    SELF_NESTED;

    private static final int VALID_DEPTH = 170;

    /** Whether the result grows with the requested size. */
    boolean scales() {
        return this != DEEP && this != TOO_DEEP && this != SELF_NESTED;
    }

    /** Returns the request with the field at a path replaced by about this many bytes. */
    RawDocument apply(RawDocument request, List<String> path, int bytes) {
        RawBuilder out = new RawBuilder();
        for (RawCursor field = request.cursor(); field.next(); ) {
            if (!field.nameEquals(path.getFirst())) {
                out.element(field);
            } else if (path.size() == 1) {
                write(out, field, bytes);
            } else {
                RawDocument inner = apply(field.document(), path.subList(1, path.size()), bytes);
                (field.isArray() ? out.openArray(field.name()) : out.openDocument(field.name()))
                        .elements(inner)
                        .close();
            }
        }
        return out.build();
    }

    private void write(RawBuilder out, RawCursor field, int bytes) {
        String name = field.name();
        switch (this) {
            case STRING -> out.put(name, "x".repeat(bytes));
            case BINARY -> out.put(name, new BsonBinary(new byte[bytes]));
            case WORDS ->
                out.put(
                        name,
                        IntStream.range(0, bytes / 6)
                                .mapToObj(i -> Integer.toString(i, 36))
                                .collect(Collectors.joining(" ")));
            case DIGITS -> out.put(name, "1".repeat(bytes));
            case PATH -> out.put(name, "a.".repeat(bytes / 2) + "a");
            case LONG_NAME -> out.value("x".repeat(bytes), field);
            case PATH_NAMES -> fill(out, bytes, i -> out.value("f" + i + ".a".repeat(VALID_DEPTH), field));
            case NUMBERS ->
                fill(out.openArray(name), bytes, i -> out.put(Integer.toString(i), i))
                        .close();
            case DOCUMENTS ->
                fill(out.openArray(name), bytes, i -> out.put(Integer.toString(i), RawDocument.EMPTY))
                        .close();
            case FIELDS ->
                fill(out.openDocument(name), bytes, i -> out.put("f" + i, 1)).close();
            case DUPLICATES -> fill(out, bytes, _ -> out.element(field));
            case SIBLINGS -> fill(out.element(field), bytes, i -> out.value(name + i, field));
            case DEEP, TOO_DEEP -> {
                RawDocument nested = RawDocument.EMPTY;
                for (int i = 0; i < (this == DEEP ? VALID_DEPTH : 1_000); i++) {
                    nested = new RawBuilder().put("a", nested).build();
                }
                out.put(name, nested);
            }
            case SELF_NESTED -> {
                RawDocument nested = new RawBuilder().element(field).build();
                for (int i = 0; i < VALID_DEPTH / 2; i++) {
                    nested = (field.isArray()
                                    ? new RawBuilder()
                                            .openArray(name)
                                            .put("0", nested)
                                            .close()
                                    : new RawBuilder().put(name, nested))
                            .build();
                }
                out.elements(nested);
            }
        }
    }

    private static RawBuilder fill(RawBuilder out, int bytes, IntConsumer append) {
        for (int i = 0; out.size() < bytes; i++) {
            append.accept(i);
        }
        return out;
    }
}
