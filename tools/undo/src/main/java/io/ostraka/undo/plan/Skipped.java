package io.ostraka.undo.plan;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.undo.file.RecordFile;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A document that an undo leaves as it is. {@code id} has only the field {@code _id}. */
@NullMarked
public record Skipped(RawDocument id, String reason) {
    void appendTo(RecordFile file) {
        file.append(id.toByteArray(), reason.getBytes(StandardCharsets.UTF_8));
    }

    static Skipped of(List<byte[]> fields) {
        return new Skipped(RawDocument.of(fields.getFirst()), new String(fields.getLast(), StandardCharsets.UTF_8));
    }
}
