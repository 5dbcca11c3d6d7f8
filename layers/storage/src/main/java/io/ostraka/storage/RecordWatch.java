package io.ostraka.storage;

import io.ostraka.core.key.RecordId;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks which records of a collection are written. It reports every completed write that a snapshot taken after its
 * creation may lack. Thread-safe.
 */
@NullMarked
public final class RecordWatch implements WriteListener, AutoCloseable {

    private final int ident;
    private final Set<WriteListener> registry;
    private final RecordSet changed = new RecordSet();
    private boolean allChanged;
    private volatile boolean anyChanged;

    RecordWatch(int ident, Set<WriteListener> registry) {
        this.ident = ident;
        this.registry = registry;
    }

    public synchronized boolean hasChanged(long number) {
        return allChanged || changed.contains(number);
    }

    public boolean hasAnyChanged() {
        return anyChanged;
    }

    @Override
    public synchronized void wrote(Batch batch) {
        for (RecordTable table : batch.tables()) {
            if (table.ident() == ident) {
                anyChanged = true;
                LongStream.rangeClosed(table.numbers().first(), table.numbers().last())
                        .forEach(changed::add);
            }
        }
        for (Batch.Write write : batch.writes(Family.RECORDS)) {
            if (write.key().length >= Integer.BYTES && Keys.getInt(write.key(), 0) == ident) {
                anyChanged = true;
                if (write.kind() == Batch.Kind.DELETE_RANGE) {
                    allChanged = true;
                } else {
                    changed.add(RecordId.numberAtEnd(write.key()));
                }
            }
        }
    }

    @Override
    public synchronized void storeReplaced() {
        anyChanged = true;
        allChanged = true;
    }

    @Override
    public void close() {
        registry.remove(this);
    }
}
