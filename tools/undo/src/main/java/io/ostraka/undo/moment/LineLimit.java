package io.ostraka.undo.moment;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the list short without waiting for its end. Of each collection and kind, a line is shown if it is among the largest so far, so the list
 * has the newest lines and the largest ones. Not thread-safe.
 */
@NullMarked
final class LineLimit {
    static final int OF_EACH_KIND = 10;

    private final Map<List<String>, Queue<Long>> largest = new HashMap<>();
    private long admitted;
    private long omitted;

    boolean admit(Line line) {
        Queue<Long> sizes = largest.computeIfAbsent(kindOf(line), _ -> new PriorityQueue<>());
        long size = line instanceof Line.Writes writes ? writes.count() : 0;
        if (sizes.size() == OF_EACH_KIND) {
            if (size <= sizes.element()) {
                omitted++;
                return false;
            }
            sizes.remove();
        }
        sizes.add(size);
        admitted++;
        return true;
    }

    private static List<String> kindOf(Line line) {
        return switch (line) {
            case Line.Writes writes -> List.of(line.name(), String.join("+", writes.kinds()));
            case Line.Ddl ddl -> List.of(line.name(), ddl.operation());
        };
    }

    long admitted() {
        return admitted;
    }

    long omitted() {
        return omitted;
    }
}
