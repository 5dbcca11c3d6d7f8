package io.ostraka.undo.plan;

import io.ostraka.undo.file.Io;
import io.ostraka.undo.file.RecordFile;
import io.ostraka.undo.source.CollectionInfo;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * The part of a plan for one collection or view. Its changes hold every document that they replace or delete.
 *
 * @param collection the collection as it is when the documents are written
 */
@NullMarked
public record CollectionPlan(Path directory, CollectionInfo collection, SchemaPlan schema) {
    public String namespace() {
        return collection.namespace();
    }

    Path changesFile() {
        return file("changes");
    }

    Path batchesFile() {
        return file("batches");
    }

    Path skippedFile() {
        return file("skipped");
    }

    public Path file(String extension) {
        return directory.resolve(Io.nameOf(namespace()) + "." + extension);
    }

    /** Returns roughly the size of the changes' documents. */
    public long bytes() {
        return Io.get(() -> Files.size(changesFile()));
    }

    /** Passes the changes in no particular order. */
    public void forEachChange(Consumer<Change> action) {
        try (RecordFile changes = RecordFile.openSealed(changesFile())) {
            changes.forEach((fields, _) -> action.accept(Change.of(fields)));
        }
    }

    /** Passes the selected batches in the order in which they must be applied, with their numbers from 0. */
    public void forEachBatch(LongPredicate selected, ObjLongConsumer<Batch> action) {
        try (RecordFile changes = RecordFile.openSealed(changesFile());
                RecordFile batches = RecordFile.openSealed(batchesFile())) {
            AtomicLong count = new AtomicLong();
            batches.forEach((fields, _) -> {
                long number = count.getAndIncrement();
                if (selected.test(number)) {
                    List<Change> members = new ArrayList<>();
                    for (ByteBuffer offsets = ByteBuffer.wrap(fields.getFirst()); offsets.hasRemaining(); ) {
                        members.add(Change.of(changes.read(offsets.getLong())));
                    }
                    action.accept(new Batch(members, fields.getLast().length > 0), number);
                }
            });
        }
    }

    /** Passes the documents for which no change could be planned. */
    public void forEachSkipped(Consumer<Skipped> action) {
        try (RecordFile skipped = RecordFile.openSealed(skippedFile())) {
            skipped.forEach((fields, _) -> action.accept(Skipped.of(fields)));
        }
    }
}
