package io.ostraka.replication.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.replication.LogEntry;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ReplicatedState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;

/** Keeps the texts it was given, in order, in a file that outlives a group. */
final class FileState implements ReplicatedState {
    static final List<String> TABLES = List.of("1.sst", "2.sst", "3.sst", "4.sst");
    private static final String FILE = "state";

    private final Path file;
    private final List<String> texts = new ArrayList<>();
    private final Set<String> prefetched = ConcurrentHashMap.newKeySet();
    private LogPosition applied;
    private LogPosition highestApplied;
    private int restores;
    private int saves;
    private volatile Runnable preparation = () -> {};
    private volatile Runnable beforeApply = () -> {};
    private volatile LongPredicate full = _ -> false;

    FileState(Path folder) {
        file = folder.resolve(FILE);
        if (Files.exists(file)) {
            read(file);
        } else {
            applied = LogPosition.start(new UUID(0, 0));
        }
    }

    @Override
    public synchronized List<Long> apply(List<LogEntry> entries) {
        beforeApply.run();
        for (LogEntry entry : entries) {
            if (entry.proposalTerm() == entry.position().term() && entry.proposal().length > 0) {
                // Concurrent tests share the heap, and some give each member 60 MB of the same texts.
                texts.add(new String(entry.proposal(), UTF_8).intern());
            }
            applied = entry.position();
        }
        return entries.stream().map(entry -> (long) entry.proposal().length).toList();
    }

    @Override
    public void prefetch(List<byte[]> proposals) {
        proposals.stream()
                .filter(proposal -> proposal.length < 100)
                .forEach(proposal -> prefetched.add(new String(proposal, UTF_8)));
    }

    boolean hasPrefetched(String text) {
        return prefetched.contains(text);
    }

    synchronized int restores() {
        return restores;
    }

    synchronized List<String> texts() {
        return List.copyOf(texts);
    }

    @Override
    public synchronized LogPosition applied() {
        return applied;
    }

    /** Stands for {@code ostraka.applied}, which survives a process crash. */
    synchronized void setHighestApplied(LogPosition position) {
        highestApplied = position;
    }

    @Override
    public synchronized LogPosition highestApplied() {
        return highestApplied == null ? applied : highestApplied;
    }

    @Override
    public synchronized void moveTo(LogPosition position) {
        applied = position;
    }

    /** What a clean stop writes; a kill loses it. */
    synchronized void write() {
        write(file);
    }

    private void write(Path to) {
        try {
            List<String> lines = new ArrayList<>();
            lines.add(applied.incarnation() + " " + applied.term() + " " + applied.index());
            lines.addAll(texts);
            Files.writeString(to, String.join("\u0000", lines));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void read(Path from) {
        try {
            String[] lines = Files.readString(from).split("\u0000", -1);
            String[] at = lines[0].split(" ");
            applied = new LogPosition(UUID.fromString(at[0]), Long.parseLong(at[1]), Long.parseLong(at[2]));
            texts.clear();
            Arrays.stream(lines).skip(1).map(String::intern).forEach(texts::add);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void setFullWhile(LongPredicate condition) {
        full = condition;
    }

    @Override
    public boolean hasRoom(long extraBytes) {
        return !full.test(extraBytes);
    }

    void onApply(Runnable action) {
        beforeApply = action;
    }

    /** Replaces the action before each flush or checkpoint. */
    void beforeFlush(Runnable action) {
        preparation = action;
    }

    @Override
    public void flush() {
        preparation.run();
        write();
    }

    synchronized int saves() {
        return saves;
    }

    @Override
    public LogPosition save(Path folder) {
        preparation.run();
        return copyTo(folder);
    }

    private synchronized LogPosition copyTo(Path folder) {
        try {
            Files.createDirectories(folder);
            for (String table : TABLES) {
                Files.writeString(folder.resolve(table), table);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        write(folder.resolve(FILE));
        saves++;
        return applied;
    }

    @Override
    public synchronized void restore(Path folder) {
        TABLES.forEach(table -> assertThat(folder.resolve(table)).hasContent(table));
        read(folder.resolve(FILE));
        restores++;
    }

    @Override
    public void verifySaved(Path table) throws IOException {
        if (IncomingCheckpoint.isTable(table) && Files.size(table) == 0) {
            throw new IOException(table + " is empty");
        }
    }
}
