package io.ostraka.storage;

import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.Snapshot;

/** Gives all reads between two writes one snapshot, because taking or releasing one locks the database. Thread-safe. */
@NullMarked
final class SharedSnapshots {
    /** A snapshot that each of its users releases once. */
    final class Shared {
        final Snapshot snapshot = database.getSnapshot();
        final long sequence = snapshot.getSequenceNumber();
        final ReadOptions options = new ReadOptions().setSnapshot(snapshot);

        /** Includes one for being the current snapshot. */
        private final AtomicInteger users = new AtomicInteger(1);

        private boolean tryRetain() {
            return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
        }

        void release() {
            if (users.decrementAndGet() == 0) {
                options.close();
                database.releaseSnapshot(snapshot);
            }
        }
    }

    private final RocksDB database;
    private volatile @Nullable Shared current;

    SharedSnapshots(RocksDB database) {
        this.database = database;
    }

    /** Returns a snapshot with every write that preceded the last {@link #invalidate}. */
    Shared acquire() {
        Shared shared = current;
        while (shared == null || !shared.tryRetain()) {
            shared = renew();
        }
        return shared;
    }

    private synchronized Shared renew() {
        if (current == null) {
            current = new Shared();
        }
        return current;
    }

    /** Must follow every write, and precede closing the database. */
    synchronized void invalidate() {
        Shared outdated = current;
        current = null;
        if (outdated != null) {
            outdated.release();
        }
    }
}
