package io.ostraka.storage;

import org.rocksdb.RocksDBException;

/**
 * The disk or the database failed. Not the user's mistake and not to be answered and forgotten: a member that cannot
 * write what was decided must stop.
 */
public final class StorageFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public StorageFailure(String what, Throwable cause) {
        super(what + ": " + cause.getMessage(), cause);
    }

    /** Whether RocksDB found a corrupt, unreadable or missing file. A lack of file descriptors or space is not damage. */
    public boolean isDamage() {
        if (!(getCause() instanceof RocksDBException cause) || cause.getStatus() == null) {
            return false;
        }
        // Only the text distinguishes I/O errors.
        String text = String.valueOf(cause.getStatus().getState());
        return switch (cause.getStatus().getCode()) {
            case Corruption -> true;
            case IOError ->
                text.contains("While pread") || text.contains("No such file") || text.contains("Input/output error");
            default -> false;
        };
    }
}
