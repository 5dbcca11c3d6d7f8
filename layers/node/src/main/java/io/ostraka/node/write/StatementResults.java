package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.write.SessionRecord.Run;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The results of a retryable write, indexed by statement ID. A statement that ran on several shards keeps the result that
 * was added first. Not thread-safe.
 */
@NullMarked
public final class StatementResults {
    /** Disjoint runs by their first statement. */
    private final NavigableMap<Integer, Run> runs = new TreeMap<>();

    public void addAll(List<Run> added) {
        added.forEach(this::add);
    }

    public void add(Run run) {
        long next = run.first();
        while (next < end(run)) {
            int statement = (int) next;
            Optional<Run> known = runOf(statement);
            if (known.isPresent()) {
                next = end(known.get());
            } else {
                Integer following = runs.higherKey(statement);
                next = following == null ? end(run) : Math.min(following, end(run));
                runs.put(statement, new Run(statement, (int) (next - statement), run.answer()));
            }
        }
    }

    /** Removes the results of these runs' statements. */
    public void removeAll(List<Run> removed) {
        for (Run run : removed) {
            splitAt(run.first());
            splitAt(end(run));
            runs.subMap(run.first(), true, (int) (end(run) - 1), true).clear();
        }
    }

    private void splitAt(long boundary) {
        if (boundary <= Integer.MAX_VALUE) {
            int statement = (int) boundary;
            runOf(statement).filter(run -> run.first() < statement).ifPresent(run -> {
                runs.put(run.first(), new Run(run.first(), statement - run.first(), run.answer()));
                runs.put(statement, new Run(statement, (int) (end(run) - statement), run.answer()));
            });
        }
    }

    public Optional<RawDocument> find(int statement) {
        return runOf(statement).map(Run::answer);
    }

    /** Returns the fewest runs that hold these results, in statement order. */
    public List<Run> toRuns() {
        List<Run> coalesced = new ArrayList<>();
        runs.values().forEach(run -> SessionRecord.add(coalesced, run));
        return coalesced;
    }

    private Optional<Run> runOf(int statement) {
        var floor = runs.floorEntry(statement);
        return floor != null && statement < end(floor.getValue()) ? Optional.of(floor.getValue()) : Optional.empty();
    }

    private static long end(Run run) {
        return (long) run.first() + run.count();
    }
}
