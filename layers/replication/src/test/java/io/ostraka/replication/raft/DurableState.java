package io.ostraka.replication.raft;

import io.ostraka.core.file.Durable;
import io.ostraka.replication.LogEntry;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ReplicatedState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Lists the applied proposals. Like the real store, it is durable only as of its last flush or restore. Thread-safe. */
@NullMarked
final class DurableState implements ReplicatedState {
    /** An applied proposal. Its ID is its first eight bytes, or 0 for a primary's first entry. */
    record Item(long term, long index, long id, int hash) {
        static Item of(LogPosition position, byte[] proposal) {
            long id = proposal.length == 0 ? 0 : ByteBuffer.wrap(proposal).getLong();
            return new Item(position.term(), position.index(), id, Arrays.hashCode(proposal));
        }

        @Override
        public String toString() {
            return "proposal " + id + " (term " + term + ", index " + index + ")";
        }
    }

    /** Learns of each item before its proposer does. */
    interface Listener {
        void holds(int offset, Item item);

        void restored(LogPosition position);
    }

    private record Contents(LogPosition position, List<Item> items) {}

    private static final String FILE = "state";

    /** Never changes, so that an interrupted transfer can reuse it. */
    private static final String TABLE = "1.sst";

    private static final String TABLE_TEXT = "table".repeat(2_000);

    private final Path file;
    private final Listener listener;
    private final Object writing = new Object();
    private final List<Item> items = new ArrayList<>();
    private LogPosition applied = LogPosition.start(new UUID(0, 0));

    DurableState(Path directory, Listener listener) {
        this.listener = listener;
        file = directory.resolve(FILE);
        if (Files.exists(file)) {
            adopt(read(file));
        }
    }

    @Override
    public synchronized List<Long> apply(List<LogEntry> entries) {
        for (LogEntry entry : entries) {
            if (entry.proposalTerm() == entry.position().term()) {
                add(Item.of(entry.position(), entry.proposal()));
            }
            applied = entry.position();
        }
        return entries.stream().map(_ -> 0L).toList();
    }

    private void add(Item item) {
        listener.holds(items.size(), item);
        items.add(item);
    }

    private synchronized void adopt(Contents contents) {
        items.clear();
        contents.items().forEach(this::add);
        applied = contents.position();
    }

    private synchronized Contents contents() {
        return new Contents(applied, List.copyOf(items));
    }

    synchronized int size() {
        return items.size();
    }

    @Override
    public synchronized LogPosition applied() {
        return applied;
    }

    @Override
    public synchronized void moveTo(LogPosition position) {
        applied = position;
    }

    @Override
    public void flush() {
        synchronized (writing) {
            write(file, contents());
        }
    }

    @Override
    public LogPosition save(Path directory) {
        Contents contents = contents();
        try {
            Files.createDirectories(directory);
            Durable.sync(Files.writeString(directory.resolve(TABLE), TABLE_TEXT));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        write(directory.resolve(FILE), contents);
        return contents.position();
    }

    @Override
    public void verifySaved(Path saved) throws IOException {
        if (IncomingCheckpoint.isTable(saved) && !Files.readString(saved).equals(TABLE_TEXT)) {
            throw new IOException(saved + " is damaged");
        }
    }

    @Override
    public void restore(Path directory) {
        try {
            verifySaved(directory.resolve(TABLE));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Contents contents = read(directory.resolve(FILE));
        synchronized (writing) {
            write(file, contents);
            adopt(contents);
        }
        listener.restored(contents.position());
    }

    private static void write(Path to, Contents contents) {
        LogPosition at = contents.position();
        String lines = contents.items().stream()
                .map(item -> "\n" + item.term() + " " + item.index() + " " + item.id() + " " + item.hash())
                .collect(Collectors.joining());
        try {
            Durable.replace(to, at.incarnation() + " " + at.term() + " " + at.index() + lines);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Contents read(Path from) {
        try {
            List<String[]> lines = Files.readAllLines(from).stream()
                    .map(line -> line.split(" ", -1))
                    .toList();
            String[] at = lines.getFirst();
            return new Contents(
                    new LogPosition(UUID.fromString(at[0]), Long.parseLong(at[1]), Long.parseLong(at[2])),
                    lines.stream().skip(1).map(DurableState::parse).toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Item parse(String[] words) {
        return new Item(
                Long.parseLong(words[0]),
                Long.parseLong(words[1]),
                Long.parseLong(words[2]),
                Integer.parseInt(words[3]));
    }
}
