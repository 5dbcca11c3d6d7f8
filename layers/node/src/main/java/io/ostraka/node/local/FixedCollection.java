package io.ostraka.node.local;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.VirtualCollection;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.TailedSource;
import io.ostraka.node.view.VirtualSource;
import io.ostraka.query.filter.Filter;
import java.util.List;
import java.util.function.Supplier;
import org.bson.BsonDocument;

/** A few documents of a member, made when they are asked for. */
public final class FixedCollection implements VirtualSource {
    private final VirtualCollection entry;
    private final Supplier<List<RawDocument>> documents;

    /**
     * @param name in the database {@code local}
     * @param number of its own, among those shown
     */
    public FixedCollection(String name, int number, BsonDocument options, Supplier<List<RawDocument>> documents) {
        entry = new VirtualCollection(Change.OPLOG - number, new Namespace("local", name), options);
        this.documents = documents;
    }

    @Override
    public VirtualCollection entry() {
        return entry;
    }

    @Override
    public TailedSource source(Snapshot snapshot, Filter filter) {
        return new NumberedDocuments(documents.get(), 1);
    }

    @Override
    public Totals totals(Snapshot snapshot) {
        return new Totals(
                documents.get().stream().map(DocumentSum::of).reduce(DocumentSum.NONE, DocumentSum::plus),
                DocumentSum.NONE);
    }
}
