package io.ostraka.search;

import io.ostraka.node.view.View;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.NullMarked;

/** A Lucene reader and a storage snapshot that hold the same documents. Each user closes it once. Thread-safe. */
@NullMarked
final class SearchSnapshot implements AutoCloseable {
    final DirectoryReader reader;
    final View view;
    private final AtomicInteger users = new AtomicInteger(1);

    /** Takes over the view, and one reference to the reader. */
    SearchSnapshot(DirectoryReader reader, View view) {
        this.reader = reader;
        this.view = view;
    }

    /** Adds a user, unless the last one has left. */
    boolean tryRetain() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    @Override
    public void close() {
        if (users.decrementAndGet() == 0) {
            view.close();
            release(reader);
        }
    }

    static void release(DirectoryReader reader) {
        IOUtils.closeWhileHandlingException(reader::decRef);
    }
}
