package io.ostraka.undo.moment;

import io.ostraka.command.request.read.ListWritesRequest;
import io.ostraka.core.operation.WriteId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Joins the parts of lines from several shards and periods, and releases whole lines, newest first. Not thread-safe. */
@NullMarked
final class PendingLines {
    private record CommandKey(String namespace, WriteId id) {}

    private final Map<CommandKey, Line.Writes> commands = new HashMap<>();
    /** Runs of single writes, and DDL operations. */
    private List<Line> others = new ArrayList<>();

    void add(Line part) {
        if (part instanceof Line.Writes writes && writes.id().isPresent()) {
            commands.merge(new CommandKey(writes.name(), writes.id().get()), writes, Line.Writes::plus);
        } else {
            others.add(part);
        }
    }

    /** Adds a part only if it belongs to a pending command. */
    void extend(Line part) {
        if (part instanceof Line.Writes writes && writes.id().isPresent()) {
            commands.computeIfPresent(
                    new CommandKey(writes.name(), writes.id().get()), (_, known) -> known.plus(writes));
        }
    }

    /** Returns the earliest time at which a pending command started. */
    Optional<BsonTimestamp> earliestStart() {
        return commands.keySet().stream().map(key -> key.id().start()).min(Comparator.naturalOrder());
    }

    /** Removes the lines that are whole once all parts after a time have been added, up to the first that may not be. */
    List<Line> takeWhole(BsonTimestamp scannedAfter) {
        List<Line> lines = takeAll();
        int whole = (int)
                lines.stream().takeWhile(line -> isWhole(line, scannedAfter)).count();
        lines.subList(whole, lines.size()).forEach(this::add);
        return lines.subList(0, whole);
    }

    List<Line> takeAll() {
        List<Line> lines = Stream.concat(joinRuns().stream(), commands.values().stream())
                .sorted(Comparator.comparing(Line::first)
                        .thenComparing(Line::last)
                        .thenComparing(Line::description)
                        .reversed())
                .toList();
        commands.clear();
        others = new ArrayList<>();
        return lines;
    }

    private static boolean isWhole(Line line, BsonTimestamp scannedAfter) {
        if (line instanceof Line.Writes writes && writes.id().isPresent()) {
            return writes.id().get().start().compareTo(scannedAfter) >= 0;
        }
        return runKey(line).isEmpty() || !ListWritesRequest.isWithinPause(scannedAfter, line.first());
    }

    private List<Line> joinRuns() {
        List<Line> finished = new ArrayList<>();
        Map<List<String>, Line> open = new HashMap<>();
        others.sort(Comparator.comparing(Line::first));
        for (Line part : others) {
            List<String> key = runKey(part);
            Line run = open.get(key);
            if (run != null && !key.isEmpty() && ListWritesRequest.isWithinPause(run.last(), part.first())) {
                open.put(key, join(run, part));
            } else {
                Optional.ofNullable(open.put(key, part)).ifPresent(finished::add);
            }
        }
        finished.addAll(open.values());
        return finished;
    }

    /** Returns what the parts of one run have in common. It is empty for a line that has only one part. */
    private static List<String> runKey(Line line) {
        return switch (line) {
            case Line.Writes writes -> List.of(writes.kinds().getFirst(), writes.name());
            case Line.Ddl ddl -> ddl.isLoggedByEachShard() ? List.of(ddl.operation(), ddl.name()) : List.of();
        };
    }

    private static Line join(Line run, Line part) {
        return switch (run) {
            case Line.Writes writes -> writes.plus((Line.Writes) part);
            case Line.Ddl ddl ->
                new Line.Ddl(
                        ddl.operation(),
                        ddl.name(),
                        "",
                        false,
                        ddl.first(),
                        part.last().compareTo(ddl.last()) > 0 ? part.last() : ddl.last());
        };
    }
}
