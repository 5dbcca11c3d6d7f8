package io.ostraka.storage;

import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * The disk or the database failed. Not the user's mistake and not to be answered and forgotten: a member that cannot
 * write what was decided must stop.
 */
public final class StorageFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public StorageFailure(String what, Throwable cause) {
        super(what + ": " + cause.getMessage(), cause);
    }

    /** Whether RocksDB found a damaged file, so that a retry cannot succeed. */
    public boolean isCorruption() {
        return getCause() instanceof RocksDBException cause
                && cause.getStatus() != null
                && cause.getStatus().getCode() == Status.Code.Corruption;
    }
}
