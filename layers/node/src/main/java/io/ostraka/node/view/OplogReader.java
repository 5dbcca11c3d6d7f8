package io.ostraka.node.view;

import io.ostraka.node.apply.OplogImages;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.change.OplogRun;
import io.ostraka.node.legacy.OplogReference;
import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/** The oplog of one snapshot, in order or from the last row to the first. One thread. */
public final class OplogReader implements AutoCloseable {
    private final StoreSnapshot store;
    private final Rows rows;
    private final boolean backwards;
    private final byte[] from;
    private boolean started;
    private int bytes;

    /** The rest of the stored value that is being read. */
    private Iterator<OplogRow> pending = Collections.emptyIterator();

    /**
     * @param fromTime a cluster time: rows of it and later ones
     * @param fromRow the first row's number within the proposal of that time
     */
    public OplogReader(Snapshot snapshot, long fromTime, int fromRow) {
        this(snapshot, OplogRow.key(fromTime, fromRow), false);
    }

    private OplogReader(Snapshot snapshot, byte[] from, boolean backwards) {
        store = snapshot.store();
        rows = store.rows(Family.OPLOG, new byte[] {0}, OplogRow.key(snapshot.time() + 1, 0));
        this.from = from;
        this.backwards = backwards;
    }

    /** From the last row of a cluster time, or of the last before it, to the first of all. */
    public static OplogReader backwards(Snapshot snapshot, long fromTime) {
        return new OplogReader(snapshot, OplogRow.key(fromTime, Integer.MAX_VALUE), true);
    }

    /** The next row, if there is one in this snapshot. */
    public Optional<OplogRow> next() {
        bytes = 0;
        if (!pending.hasNext()) {
            boolean first = !started;
            started = true;
            if (!(first ? seek() : step())) {
                return Optional.empty();
            }
            byte[] key = rows.key();
            byte[] value = rows.value();
            if (OplogReference.isOne(value)) {
                // A transaction's uncommitted writes must not replace the inserted document.
                value = OplogReference.expand(value, store.stored(Family.RECORDS, OplogReference.recordKey(value)));
            }
            bytes = value.length;
            long time = Keys.getLong(key, 0);
            List<OplogRow> run =
                    OplogRun.decode(time, Keys.getInt(key, Long.BYTES), value, id -> OplogImages.read(store, id));
            if (first && !backwards && time == Keys.getLong(from, 0)) {
                // The key is that of a run's last entry, so the seek may land before the requested one.
                run = run.subList(
                        Math.max(
                                0,
                                Keys.getInt(from, Long.BYTES) - run.getFirst().number()),
                        run.size());
            }
            pending = (backwards ? run.reversed() : run).iterator();
        }
        return Optional.of(pending.next());
    }

    private boolean seek() {
        return backwards ? rows.seekBack(from) : rows.seek(from);
    }

    private boolean step() {
        return backwards ? rows.previous() : rows.next();
    }

    /** Returns the stored bytes that the last call of {@link #next} read: a whole run for its first entry, then 0. */
    public int bytes() {
        return bytes;
    }

    /** The time of the oldest row there is, or 0. */
    public static long oldest(Snapshot snapshot) {
        try (OplogReader reader = new OplogReader(snapshot, 0, 0)) {
            return reader.next().map(OplogRow::time).orElse(0L);
        }
    }

    @Override
    public void close() {
        rows.close();
    }
}
