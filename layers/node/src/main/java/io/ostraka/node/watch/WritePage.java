package io.ostraka.node.watch;

import io.ostraka.core.bson.RawDocument;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Collects the entries of one reply to {@code listWrites}. */
@NullMarked
interface WritePage {
    /** A page is full at this size, unless its only entry is larger. */
    int MAX_BYTES = 1 << 20;

    /** Takes the next oplog entry, or returns false if it belongs on the next page. */
    boolean add(EventLog.Entry entry);

    List<RawDocument> entries();
}
