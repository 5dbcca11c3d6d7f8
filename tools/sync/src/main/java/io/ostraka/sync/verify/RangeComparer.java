package io.ostraka.sync.verify;

import io.ostraka.sync.client.Digest;
import io.ostraka.sync.client.DocumentId;
import io.ostraka.sync.client.IdRange;
import io.ostraka.sync.state.RangeLog;
import io.ostraka.sync.transfer.Progress;
import io.ostraka.sync.transfer.Sides;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Compares the document hashes of one range, a page at a time. Not thread-safe. */
@NullMarked
final class RangeComparer {
    private static final int PAGE_BYTES = 4 << 20;
    private static final int ENTRY_OVERHEAD_BYTES = 150;
    private static final int THROTTLE_BYTES = 16 << 20;

    private final Sides sides;
    private final RangeLog.Task task;
    private final Progress progress;
    private final Consumer<DocumentId> suspects;
    private final Map<DocumentId, Digest> page = new HashMap<>();
    private BsonDocument pageStart;
    private long heldBytes;
    private long readBytes;
    private long count;

    RangeComparer(Sides sides, RangeLog.Task task, Progress progress, Consumer<DocumentId> suspects) {
        this.sides = sides;
        this.task = task;
        this.progress = progress;
        this.suspects = suspects;
        pageStart = task.range().min();
    }

    /** Reports each {@code _id} that seems to differ, and returns the number of documents on the source. */
    long compare() {
        try (Stream<RawBsonDocument> found = sides.source().scan(task.namespace(), task.range()::select)) {
            found.forEach(this::add);
        }
        comparePage(task.range().max());
        return count;
    }

    private void add(RawBsonDocument document) {
        DocumentId id = Elements.id(document);
        if ((heldBytes >= PAGE_BYTES || readBytes >= THROTTLE_BYTES) && !page.containsKey(id)) {
            comparePage(id.toDocument());
        }
        page.merge(id, Digest.of(document), Digest::plus);
        heldBytes += id.size() + ENTRY_OVERHEAD_BYTES;
        readBytes += document.getByteBuffer().remaining();
        count++;
    }

    private void comparePage(BsonDocument end) {
        try (Stream<RawBsonDocument> found =
                sides.target().scan(task.namespace(), new IdRange(pageStart, end)::select)) {
            found.forEach(document -> {
                DocumentId id = Elements.id(document);
                if (!Digest.of(document).equals(page.remove(id))) {
                    suspects.accept(id);
                }
            });
        }
        page.keySet().forEach(suspects);
        page.clear();
        pageStart = end;
        progress.advance(readBytes);
        sides.workers().throttle(readBytes);
        heldBytes = 0;
        readBytes = 0;
    }
}
