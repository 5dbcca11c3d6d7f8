package io.ostraka.undo.plan;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.undo.file.RecordFile;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A conditional write of one document.
 *
 * @param expected the document that must be stored; empty for an insert
 * @param wanted the document to store instead; empty for a delete
 * @param sharedId whether unrelated documents may have the same {@code _id}
 */
@NullMarked
public record Change(Optional<RawDocument> expected, Optional<RawDocument> wanted, boolean sharedId) {
    /** What a change does. */
    public enum Kind {
        INSERT,
        REPLACE,
        DELETE
    }

    public Kind kind() {
        return expected.isEmpty() ? Kind.INSERT : wanted.isEmpty() ? Kind.DELETE : Kind.REPLACE;
    }

    public Change inverse() {
        return new Change(wanted, expected, sharedId);
    }

    /** Returns one or two documents. */
    public List<RawDocument> documents() {
        return Stream.concat(expected.stream(), wanted.stream()).toList();
    }

    public int bytes() {
        return documents().stream().mapToInt(RawDocument::size).sum();
    }

    long appendTo(RecordFile file) {
        return file.append(encode(expected), encode(wanted), new byte[sharedId ? 1 : 0]);
    }

    static Change of(List<byte[]> fields) {
        return new Change(decode(fields.get(0)), decode(fields.get(1)), fields.get(2).length > 0);
    }

    private static byte[] encode(Optional<RawDocument> document) {
        return document.map(RawDocument::toByteArray).orElseGet(() -> new byte[0]);
    }

    private static Optional<RawDocument> decode(byte[] bytes) {
        return bytes.length == 0 ? Optional.empty() : Optional.of(RawDocument.of(bytes));
    }
}
