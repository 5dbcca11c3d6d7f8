package io.ostraka.node.local;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.VirtualCollection;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.view.OplogReader;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.TailedSource;
import io.ostraka.node.view.VirtualSource;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexKeyRange;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/** {@code local.oplog.rs}: the oplog as a capped collection, whose records are numbered by their times. */
public final class Oplog implements VirtualSource {
    private static final Namespace NAME = new Namespace("local", "oplog.rs");

    private static final int LAST_PART = Integer.MAX_VALUE;

    private final LongSupplier bytes;

    /** @param bytes its bound at the moment */
    public Oplog(LongSupplier bytes) {
        this.bytes = bytes;
    }

    @Override
    public Namespace namespace() {
        return NAME;
    }

    @Override
    public VirtualCollection entry() {
        BsonDocument options =
                new BsonDocument("capped", BsonBoolean.TRUE).append("size", new BsonInt64(bytes.getAsLong()));
        return new VirtualCollection(Change.OPLOG, NAME, options);
    }

    @Override
    public TailedSource source(Snapshot snapshot, Filter filter) {
        return new Entries(snapshot, TimeBounds.of(filter));
    }

    @Override
    public Totals totals(Snapshot snapshot) {
        return snapshot.oplogTotals();
    }

    private static RecordId id(long time) {
        return RecordId.of(ByteBuffer.allocate(Long.BYTES).putLong(time).array());
    }

    /** The parts of a large write share a time. The last has the highest number, so that a reader can tell that it is done. */
    private static RecordId id(long time, int part, int parts) {
        return parts == 1
                ? id(time)
                : RecordId.of(ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                        .putLong(time)
                        .putInt(part == parts - 1 ? LAST_PART : part)
                        .array());
    }

    private static int part(RecordId id) {
        byte[] bytes = id.toByteArray();
        return bytes.length == Long.BYTES ? LAST_PART : ByteBuffer.wrap(bytes).getInt(Long.BYTES);
    }

    private static long time(RecordId id) {
        return ByteBuffer.wrap(id.toByteArray()).getLong();
    }

    /** The entries of one snapshot. */
    private record Entries(Snapshot snapshot, TimeBounds bounds) implements TailedSource {
        @Override
        public Walk<Stored> records(boolean backwards) {
            return backwards
                    ? new EntryScan(
                            snapshot,
                            OplogReader.backwards(snapshot, proposalTime(bounds.high())),
                            bounds,
                            true,
                            _ -> true)
                    : from(bounds.low(), _ -> true);
        }

        /** Returns the time of the first proposal that can have an entry at this time. */
        private long proposalTime(long time) {
            if (Long.compareUnsigned(time, snapshot.time()) >= 0) {
                return time;
            }
            try (OplogReader reader = new OplogReader(snapshot, time, 0)) {
                return reader.next().map(OplogRow::time).orElse(time);
            }
        }

        private Walk<Stored> from(long time, Predicate<RecordId> wanted) {
            return new EntryScan(
                    snapshot, new OplogReader(snapshot, time, 0), new TimeBounds(time, bounds.high()), false, wanted);
        }

        @Override
        public Walk<Stored> recordsAfter(Optional<RecordId> last) {
            long behind = last.map(id -> part(id) == LAST_PART ? time(id) + 1 : time(id))
                    .orElse(0L);
            return from(
                    Long.compareUnsigned(behind, bounds.low()) > 0 ? behind : bounds.low(),
                    id -> last.isEmpty() || time(id) != time(last.get()) || part(id) > part(last.get()));
        }

        @Override
        public boolean isThere(RecordId id) {
            // The entries of the oldest proposal can precede its own time.
            return Long.compareUnsigned(time(id), snapshot.oplogFrom()) >= 0
                    || fetch(id).isPresent();
        }

        @Override
        public Walk<Entry> entries(IndexDefinition index, IndexKeyRange range, boolean backwards) {
            throw new IllegalStateException("the oplog has no indexes");
        }

        @Override
        public Optional<RawDocument> fetch(RecordId id) {
            try (Walk<Stored> walk = from(time(id), other -> time(other) != time(id) || other.equals(id))) {
                return Optional.ofNullable(walk.next())
                        .filter(found -> found.id().equals(id))
                        .map(Stored::document);
            }
        }

        @Override
        public boolean owns(RawDocument document) {
            return true;
        }
    }

    /** Groups rows into entries. */
    private static final class EntryScan implements TailedSource.Walk<TailedSource.Stored> {
        private final Snapshot snapshot;
        private final Predicate<RecordId> wanted;
        private final Deque<TailedSource.Stored> parts = new ArrayDeque<>();
        private final OplogReader reader;
        private final TimeBounds bounds;
        private final boolean backwards;
        private Optional<OplogRow> ahead = Optional.empty();
        private boolean begun;

        EntryScan(
                Snapshot snapshot,
                OplogReader reader,
                TimeBounds bounds,
                boolean backwards,
                Predicate<RecordId> wanted) {
            this.snapshot = snapshot;
            this.wanted = wanted;
            this.reader = reader;
            this.bounds = bounds;
            this.backwards = backwards;
        }

        @Override
        public TailedSource.Stored next() {
            while (parts.isEmpty()) {
                if (!readWrite()) {
                    return null;
                }
            }
            return backwards ? parts.removeLast() : parts.removeFirst();
        }

        /** Adds the entries of the next write to {@link #parts}. Returns false at the end. */
        private boolean readWrite() {
            if (!begun) {
                begun = true;
                do {
                    ahead = reader.next();
                } while (ahead.isPresent() && bounds.isBeyond(ahead.get().entryTime(), !backwards));
            }
            if (ahead.isEmpty() || bounds.isBeyond(ahead.get().entryTime(), backwards)) {
                ahead = Optional.empty();
                return false;
            }
            long time = ahead.get().entryTime();
            List<OplogRow> rows = new ArrayList<>();
            while (ahead.isPresent() && ahead.get().entryTime() == time) {
                rows.add(IngestedInserts.complete(ahead.get(), snapshot));
                ahead = reader.next();
            }
            if (backwards) {
                Collections.reverse(rows);
            }
            List<RawDocument> entries = OplogEntry.of(rows, snapshot.catalog());
            for (int part = 0; part < entries.size(); part++) {
                RecordId id = id(time, part, entries.size());
                if (wanted.test(id)) {
                    parts.add(new TailedSource.Stored(id, entries.get(part)));
                }
            }
            return true;
        }

        @Override
        public void close() {
            reader.close();
        }
    }
}
