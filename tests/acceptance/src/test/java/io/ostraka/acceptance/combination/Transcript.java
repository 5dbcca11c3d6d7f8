package io.ostraka.acceptance.combination;

import io.ostraka.core.error.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The commands and events of a run, in order. Thread-safe. */
final class Transcript {
    private final List<String> lines = new ArrayList<>();
    private final Set<String> succeeded = new TreeSet<>();
    private int interruptions;
    private int removals;

    /** Returns the new line's position. */
    synchronized int add(String line) {
        lines.add(line);
        return lines.size() - 1;
    }

    synchronized int lines() {
        return lines.size();
    }

    synchronized void failed(int line, CommandException error) {
        lines.set(line, lines.get(line) + "\n      failed with " + error.code() + ": " + error.getMessage());
    }

    synchronized void succeeded(String command) {
        succeeded.add(command);
    }

    /** Returns the names of the commands that succeeded at least once. */
    synchronized Set<String> succeeded() {
        return Set.copyOf(succeeded);
    }

    /** Records an event that may end the open cursors. */
    synchronized void interrupt(String event) {
        lines.add(event);
        interruptions++;
    }

    /** Records the removal of a shard, whose history is lost with it. */
    synchronized void removed(String shard) {
        interrupt(shard + " has left");
        removals++;
    }

    synchronized int removals() {
        return removals;
    }

    synchronized int interruptions() {
        return interruptions;
    }

    @Override
    public synchronized String toString() {
        return IntStream.range(0, lines.size())
                .mapToObj(line -> String.format(Locale.ROOT, "%3d %s", line + 1, lines.get(line)))
                .collect(Collectors.joining("\n"));
    }
}
