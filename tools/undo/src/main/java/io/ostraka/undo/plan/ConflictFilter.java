package io.ostraka.undo.plan;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.State;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Passes on only the changes whose expected document is still stored. Single-use. */
@NullMarked
public final class ConflictFilter implements ChangeSink {
    private record Held(Change change, long position) {}

    private final CollectionInfo collection;
    private final Identity identity;
    private final State present;
    private final ChangeSink next;
    private final List<Held> held = new ArrayList<>();
    private long bytes;

    public ConflictFilter(CollectionInfo collection, State present, ChangeSink next) {
        this.collection = collection;
        this.present = present;
        this.next = next;
        identity = new Identity(collection);
    }

    @Override
    public void add(Change change, long position) {
        held.add(new Held(change, position));
        bytes += change.bytes();
        if (held.size() == Batch.MAX_CHANGES || bytes >= Batch.MAX_BYTES) {
            flush();
        }
    }

    @Override
    public void skip(RawDocument document, String reason) {
        next.skip(document, reason);
    }

    /** Call it after the last change. */
    public void flush() {
        if (held.isEmpty()) {
            return;
        }
        RawDocument filter = identity.filter(
                held.stream()
                        .flatMap(each -> each.change().documents().stream())
                        .toList(),
                held.stream().allMatch(each -> each.change().sharedId()));
        StoredDocuments stored =
                present.read(reader -> new StoredDocuments(identity, reader.read(collection.namespace(), filter)));
        for (Held each : held) {
            switch (stored.statusOf(each.change())) {
                case PENDING -> next.add(each.change(), each.position());
                case CONFLICT -> next.skip(each.change().documents().getFirst(), StoredDocuments.WRITTEN_SINCE);
                case DONE -> {}
            }
        }
        held.clear();
        bytes = 0;
    }
}
