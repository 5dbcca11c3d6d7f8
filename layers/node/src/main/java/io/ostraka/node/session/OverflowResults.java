package io.ostraka.node.session;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.CheckedMode;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.PartIndexCache;
import io.ostraka.node.write.PartIndexCache.Span;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.node.write.SessionRecord.Run;
import io.ostraka.node.write.StatementResults;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Searches the committed {@link ResultParts} of a locked session without loading them all. Not thread-safe. */
@NullMarked
final class OverflowResults {
    private static final int MAX_LOADED_BYTES = 1 << 20;

    private final Snapshots snapshots;
    private final SessionRecord record;
    private final List<Span> index;

    private final BitSet loadedParts = new BitSet();
    private StatementResults loaded = new StatementResults();
    private long loadedBytes;

    OverflowResults(Snapshots snapshots, PartIndexCache cache, SessionRecord record) {
        this.snapshots = snapshots;
        this.record = record;
        List<Span> spans = record.parts() == 0 ? List.of() : cache.get(record);
        if (CheckedMode.ENABLED && !spans.isEmpty()) {
            int part = Math.min(spans.size(), record.parts()) - 1;
            CheckedMode.that(
                    spans.get(part).equals(span(read(part))),
                    "part %d of a session's results does not span the cached statements %s",
                    part,
                    spans.get(part));
        }
        if (spans.size() < record.parts()) {
            spans = new ArrayList<>(spans);
            while (spans.size() < record.parts()) {
                spans.add(span(read(spans.size())));
            }
            cache.put(record, spans);
        }
        index = spans;
    }

    static Span span(List<Run> runs) {
        int first = Integer.MAX_VALUE;
        int last = Integer.MIN_VALUE;
        for (Run run : runs) {
            first = Math.min(first, run.first());
            last = Math.max(last, run.first() + run.count() - 1);
        }
        return new Span(first, last);
    }

    /** Returns the highest statement ID with a result, or a negative number. */
    int last() {
        int last = -1;
        for (Span span : index) {
            last = Math.max(last, span.last());
        }
        return last;
    }

    Optional<RawDocument> find(int statement) {
        Optional<RawDocument> found = loaded.find(statement);
        for (int part = 0; part < index.size() && found.isEmpty(); part++) {
            if (overlaps(part, statement, statement) && !loadedParts.get(part)) {
                load(part);
                found = loaded.find(statement);
            }
        }
        return found;
    }

    /** Returns the runs whose statements are in neither the record nor its parts. */
    List<Run> missing(List<Run> runs) {
        StatementResults missing = new StatementResults();
        missing.addAll(runs);
        missing.removeAll(record.runs());
        Span wanted = span(runs);
        for (int part = 0; part < index.size(); part++) {
            if (overlaps(part, wanted.first(), wanted.last())) {
                missing.removeAll(read(part));
            }
        }
        return missing.toRuns();
    }

    private boolean overlaps(int part, int first, int last) {
        return index.get(part).first() <= last && first <= index.get(part).last();
    }

    private void load(int part) {
        if (loadedBytes > MAX_LOADED_BYTES) {
            loaded = new StatementResults();
            loadedParts.clear();
            loadedBytes = 0;
        }
        List<Run> runs = read(part);
        loaded.addAll(runs);
        loadedParts.set(part);
        loadedBytes += runs.stream().mapToLong(Run::size).sum();
    }

    private List<Run> read(int part) {
        try (Snapshot snapshot = snapshots.open()) {
            return ResultParts.read(snapshot, record, part);
        }
    }
}
