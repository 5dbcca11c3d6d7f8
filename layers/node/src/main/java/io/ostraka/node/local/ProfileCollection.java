package io.ostraka.node.local;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.VirtualCollection;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.TailedSource;
import io.ostraka.node.view.VirtualSource;
import io.ostraka.query.filter.Filter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/** {@code system.profile} of one database: the newest entries, in memory. Safe for many threads. */
final class ProfileCollection implements VirtualSource {
    private final VirtualCollection entry;
    private final CollectionEntry.Capped bounds;
    private final Deque<RawDocument> entries = new ArrayDeque<>();
    private long bytes;
    private long first = 1;

    /** @param options those of a capped collection */
    ProfileCollection(int ident, Namespace namespace, BsonDocument options) {
        entry = new VirtualCollection(ident, namespace, options);
        bounds = entry.capped().orElseThrow();
    }

    static BsonDocument standard(long bytes) {
        return new BsonDocument("capped", BsonBoolean.TRUE).append("size", new BsonInt64(bytes));
    }

    synchronized void add(RawDocument document) {
        entries.add(document);
        bytes += document.size();
        while (bounds.isOver(bytes, entries.size())) {
            bytes -= entries.remove().size();
            first++;
        }
    }

    @Override
    public VirtualCollection entry() {
        return entry;
    }

    @Override
    public synchronized TailedSource source(Snapshot snapshot, Filter filter) {
        return new NumberedDocuments(List.copyOf(entries), first);
    }

    @Override
    public synchronized Totals totals(Snapshot snapshot) {
        return new Totals(new DocumentSum(entries.size(), bytes, 0), DocumentSum.NONE);
    }

    synchronized long bytes() {
        return bytes;
    }

    /** Discards the older half of the entries. */
    synchronized void halve() {
        for (long target = bytes / 2; bytes > target; first++) {
            bytes -= entries.remove().size();
        }
    }

    synchronized void discardBefore(long wallMillis) {
        for (; !entries.isEmpty() && entries.element().get("ts").asDateTime().getValue() < wallMillis; first++) {
            bytes -= entries.remove().size();
        }
    }
}
