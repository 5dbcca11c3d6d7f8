package io.ostraka.undo.plan;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.sort.KeyedRuns;
import io.ostraka.undo.file.RecordFile;
import io.ostraka.undo.file.Sorter;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Writes the changes of one collection, and divides them into batches. Single-use. */
@NullMarked
public final class ChangeWriter implements ChangeSink, AutoCloseable {
    /** A larger exchange of keys fits no transaction. Its changes are tried one by one, and the server rejects them. */
    private static final int MAX_SWAP_BYTES = 32 << 20;

    /** Earlier phases free the {@code _id}s, unique keys and capped space that later ones need. */
    private enum Phase {
        DELETE,
        REPLACE,
        TAKE_KEYS,
        INSERT
    }

    private final CollectionPlan plan;
    private final RecordFile changes;
    private final RecordFile skipped;
    private final Sorter order;
    private final UniqueKeys uniqueKeys;
    private final KeyHandovers handovers = new KeyHandovers();
    private long handedOver;
    private long rowsBeforeInserts;

    public ChangeWriter(CollectionPlan plan, Path scratch) {
        this.plan = plan;
        uniqueKeys = new UniqueKeys(plan.collection());
        changes = RecordFile.create(plan.changesFile());
        skipped = RecordFile.create(plan.skippedFile());
        order = new Sorter(scratch);
    }

    @Override
    public void add(Change change, long position) {
        KeyHandovers.Entry entry = new KeyHandovers.Entry(change.appendTo(changes), change.bytes());
        if (change.kind() != Change.Kind.REPLACE) {
            schedule(change.kind() == Change.Kind.DELETE ? Phase.DELETE : Phase.INSERT, position, List.of(entry));
            return;
        }
        Set<ByteBuffer> before = uniqueKeys.of(change.expected().orElseThrow());
        Set<ByteBuffer> after = uniqueKeys.of(change.wanted().orElseThrow());
        if (before.containsAll(after)) {
            schedule(Phase.REPLACE, position, List.of(entry));
            return;
        }
        handovers.add(entry, difference(before, after), difference(after, before));
        if (handovers.isFull()) {
            scheduleHandovers();
        }
    }

    private static List<ByteBuffer> difference(Set<ByteBuffer> keys, Set<ByteBuffer> removed) {
        return keys.stream().filter(key -> !removed.contains(key)).toList();
    }

    @Override
    public void skip(RawDocument document, String reason) {
        new Skipped(Identity.idDocument(document), reason).appendTo(skipped);
    }

    private void scheduleHandovers() {
        handovers.drain(entries -> {
            if (entries.stream().mapToLong(KeyHandovers.Entry::bytes).sum() <= MAX_SWAP_BYTES) {
                schedule(Phase.TAKE_KEYS, handedOver++, entries);
            } else {
                entries.forEach(entry -> schedule(Phase.TAKE_KEYS, handedOver++, List.of(entry)));
            }
        });
    }

    /** A row is the size of the entries' documents, and their offsets. */
    private void schedule(Phase phase, long position, List<KeyHandovers.Entry> entries) {
        ByteBuffer row = ByteBuffer.allocate(Integer.BYTES + Long.BYTES * entries.size())
                .putInt(entries.stream().mapToInt(KeyHandovers.Entry::bytes).sum());
        entries.forEach(entry -> row.putLong(entry.offset()));
        if (phase != Phase.INSERT) {
            rowsBeforeInserts++;
        }
        order.add(
                ByteBuffer.allocate(1 + Long.BYTES)
                        .put((byte) List.of(Phase.values()).indexOf(phase))
                        .putLong(position)
                        .array(),
                row.array());
    }

    /** Makes the files complete and durable. */
    public void finish() {
        scheduleHandovers();
        changes.seal();
        skipped.seal();
        RecordFile.write(plan.batchesFile(), this::writeBatches);
    }

    /** A record is the offsets of a batch's changes, and a field that is not empty if they swap keys. */
    private void writeBatches(RecordFile file) {
        ByteArrayOutputStream offsets = new ByteArrayOutputStream();
        long bytes = 0;
        long number = 0;
        for (Iterator<KeyedRuns.Row> rows = order.sorted(); rows.hasNext(); ) {
            byte[] row = rows.next().value();
            byte[] own = Arrays.copyOfRange(row, Integer.BYTES, row.length);
            int size = ByteBuffer.wrap(row).getInt();
            boolean swap = own.length > Long.BYTES;
            // The collection is sharded and indexed between these batches.
            boolean firstInsert = number++ == rowsBeforeInserts && plan.schema().preparesCollection();
            if (offsets.size() > 0
                    && (swap
                            || firstInsert
                            || bytes + size > Batch.MAX_BYTES
                            || offsets.size() == Batch.MAX_CHANGES * Long.BYTES)) {
                file.append(offsets.toByteArray(), new byte[0]);
                offsets.reset();
                bytes = 0;
            }
            if (swap) {
                file.append(own, new byte[1]);
            } else {
                offsets.writeBytes(own);
                bytes += size;
            }
        }
        if (offsets.size() > 0) {
            file.append(offsets.toByteArray(), new byte[0]);
        }
    }

    @Override
    public void close() {
        try (changes;
                skipped) {
            order.close();
        }
    }
}
