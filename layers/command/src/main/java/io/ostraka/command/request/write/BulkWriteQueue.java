package io.ostraka.command.request.write;

import io.ostraka.command.request.write.BulkWriteRequest.Run;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The runs of a {@code bulkWrite} that are left. It offers short runs on one collection for a {@link BulkWriteCombiner}. Not thread-safe. */
@NullMarked
final class BulkWriteQueue {
    private static final int MIN_OPERATIONS = 8;
    private static final int MAX_OPERATIONS = 1_000;

    /** Combined operations are parsed at once, but a request reserves memory only for its largest. */
    private static final int MAX_BYTES = 512 << 10;

    private static final int MAX_PAUSE = 64;

    private final Deque<Run> runs = new ArrayDeque<>();
    private int limit = MAX_OPERATIONS;

    /** The number of runs to take before the next offer, and the number after the next offer that achieves nothing. */
    private int pause;

    private int nextPause = 1;

    /** Takes the runs in their order. Unless {@code ordered}, it gathers those of each collection. */
    BulkWriteQueue(List<Run> all, boolean ordered) {
        if (ordered) {
            runs.addAll(all);
            return;
        }
        Map<Namespace, List<Run>> byCollection = new LinkedHashMap<>();
        for (Run run : all) {
            byCollection
                    .computeIfAbsent(run.namespace(), _ -> new ArrayList<>())
                    .add(run);
        }
        byCollection.values().forEach(runs::addAll);
    }

    boolean isEmpty() {
        return runs.isEmpty();
    }

    Run take() {
        pause = Math.max(0, pause - 1);
        return runs.removeFirst();
    }

    /** Returns at least two of the next runs, or none. */
    List<Run> offer() {
        List<Run> offered = new ArrayList<>();
        int operations = 0;
        long bytes = 0;
        for (Run run : runs) {
            operations += run.statements().size();
            if (pause > 0
                    || operations > limit
                    || !run.namespace().equals(runs.getFirst().namespace())) {
                break;
            }
            for (RawDocument statement : run.statements()) {
                bytes += statement.size();
            }
            if (bytes > MAX_BYTES) {
                break;
            }
            offered.add(run);
        }
        return offered.size() < 2 ? List.of() : offered;
    }

    /** Keeps the next offers short, because listing them costs time too. */
    void markDeclined() {
        limit = Math.max(MIN_OPERATIONS, limit / 2);
    }

    /** Removes the first operations of an offer, which have run. */
    void removeCombined(int count) {
        limit = Math.clamp(4L * count, MIN_OPERATIONS, MAX_OPERATIONS);
        pause = count < 2 ? nextPause : 0;
        nextPause = count < 2 ? Math.min(MAX_PAUSE, 2 * nextPause) : 1;
        for (int left = count; left > 0; ) {
            Run run = runs.removeFirst();
            int size = run.statements().size();
            if (left < size) {
                runs.addFirst(new Run(
                        run.indexes().subList(left, size),
                        run.kind(),
                        run.namespace(),
                        run.statements().subList(left, size)));
            }
            left -= size;
        }
    }
}
