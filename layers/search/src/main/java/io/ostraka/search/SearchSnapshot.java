package io.ostraka.search;

import io.ostraka.node.view.Snapshot;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.NullMarked;

/** A Lucene reader and a storage snapshot that hold the same documents. Each user closes it once. Thread-safe. */
@NullMarked
final class SearchSnapshot implements AutoCloseable {
    final DirectoryReader reader;
    final DynamicFields fields;
    final Snapshot data;
    private final AtomicInteger users = new AtomicInteger(1);

    /** Takes over the snapshot, and one reference to the reader. */
    SearchSnapshot(DirectoryReader reader, DynamicFields fields, Snapshot data) {
        this.fields = fields;
        this.reader = reader;
        this.data = data;
    }

    /** Adds a user, unless the last one has left. */
    boolean tryRetain() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    @Override
    public void close() {
        if (users.decrementAndGet() == 0) {
            data.close();
            release(reader);
        }
    }

    static void release(DirectoryReader reader) {
        IOUtils.closeWhileHandlingException(reader::decRef);
    }
}
