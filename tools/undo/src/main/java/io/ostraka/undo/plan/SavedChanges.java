package io.ostraka.undo.plan;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.undo.file.RecordFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Changes in a file, which outlive the oplog and the history that they were derived from. A record is a skipped document with its
 * reason, or a change that the record of its position follows.
 */
@NullMarked
public record SavedChanges(Path path) {
    /** Saves the changes that {@code derive} reports, unless an earlier run has. */
    public void save(Consumer<ChangeSink> derive) {
        if (Files.exists(path)) {
            return;
        }
        RecordFile.write(
                path,
                file -> derive.accept(new ChangeSink() {
                    @Override
                    public void add(Change change, long position) {
                        file.append(ByteBuffer.allocate(2 * Long.BYTES)
                                .putLong(change.appendTo(file))
                                .putLong(position)
                                .array());
                    }

                    @Override
                    public void skip(RawDocument document, String reason) {
                        file.append(document.toByteArray(), reason.getBytes(StandardCharsets.UTF_8));
                    }
                }));
    }

    public void replay(ChangeSink sink) {
        try (RecordFile file = RecordFile.openSealed(path)) {
            file.forEach((fields, _) -> replay(fields, file, sink));
        }
    }

    private static void replay(List<byte[]> fields, RecordFile file, ChangeSink sink) {
        if (fields.size() == 1) {
            ByteBuffer position = ByteBuffer.wrap(fields.getFirst());
            sink.add(Change.of(file.read(position.getLong())), position.getLong());
        } else if (fields.size() == 2) {
            Skipped skipped = Skipped.of(fields);
            sink.skip(skipped.id(), skipped.reason());
        }
    }
}
