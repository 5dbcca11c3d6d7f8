package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.jspecify.annotations.NullMarked;

/** Caches which statements each overflow part of a session record spans, for one term. Thread-safe. */
@NullMarked
public final class PartIndexCache {
    /** About 4 MB. */
    private static final int MAX_SPANS = 128 << 10;

    private static final int SPANS_PER_ENTRY = 8;

    /** The lowest and highest statement ID of a part. */
    public record Span(int first, int last) {}

    private record Key(RawDocument lsid, long number) {
        Key(SessionRecord record) {
            this(record.lsid().compact(), record.number());
        }
    }

    private final SequencedMap<Key, List<Span>> bySession = new LinkedHashMap<>(16, 0.75f, true);
    private int spans;

    /** Returns the spans of a session's leading parts. */
    public synchronized List<Span> get(SessionRecord record) {
        return bySession.getOrDefault(new Key(record), List.of());
    }

    /** The caller holds the session lock, and the parts have committed. */
    public synchronized void put(SessionRecord record, List<Span> index) {
        remove(record);
        bySession.put(new Key(record), List.copyOf(index));
        spans += SPANS_PER_ENTRY + index.size();
        while (spans > MAX_SPANS) {
            remove(bySession.firstEntry().getKey());
        }
    }

    /** Must precede the deletion of a session's parts. */
    public synchronized void remove(SessionRecord record) {
        remove(new Key(record));
    }

    private void remove(Key key) {
        List<Span> removed = bySession.remove(key);
        if (removed != null) {
            spans -= SPANS_PER_ENTRY + removed.size();
        }
    }
}
