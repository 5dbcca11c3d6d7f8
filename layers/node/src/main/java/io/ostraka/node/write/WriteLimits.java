package io.ostraka.node.write;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.query.index.IndexKeys;

/** Bounds of one proposal of a command that writes many documents. */
public final class WriteLimits {
    /** Bytes of documents after which a proposal is full. */
    public static final int PROPOSAL_BYTES = 1 << 20;
    /** Documents after which it is. */
    public static final int PROPOSAL_DOCUMENTS = 1_000;
    /** Bytes of index entries after which a proposal is full, however small its documents are. */
    public static final int PROPOSAL_KEY_BYTES = 8 << 20;

    /** Where members are distant, a bulk write needs larger proposals to fill a round trip. */
    static final int DISTANT_FACTOR = 4;

    /** Documents a background task writes at once. */
    public static final int BACKGROUND_DOCUMENTS = 100;

    /** The size of a transaction that every member can commit. */
    static final long MIN_TRANSACTION_BYTES = 48L << 20;

    /** A transaction is one proposal, which replication and the applier copy several times. */
    static final long TRANSACTION_BYTES = Math.clamp(HeapShare.TRANSACTION.bytes(), MIN_TRANSACTION_BYTES, 320L << 20);

    /** The encoded size of any other write. */
    static final int WRITE_BYTES = 64 << 20;

    /** The copies of a document's order key in one index. A shard key update must remove and add them all in one write. */
    static final int REPEATED_ORDER_KEY_BYTES = WRITE_BYTES / 4;

    static final int RESERVE_EXEMPT_BYTES = 64 << 10;

    /** Large documents cost little but the disk sync, so more of their bytes share one. It stays below a humongous object. */
    private static final int LARGE_INSERT_BYTES = 7 << 19;

    private static final int LARGE_DOCUMENT_BYTES = 32 << 10;

    /** The index entries of a write that cannot be split. It exceeds what {@link #WRITE_BYTES} lets a write add. */
    private static final long MAX_KEY_BYTES = Math.max(2L * WRITE_BYTES, HeapShare.WRITE_INDEX_KEYS.bytes());

    private WriteLimits() {}

    /** Throws ExceededMemoryLimit before the index entries of one write exhaust the heap. */
    public static void checkKeyBytes(long bytes) {
        if (bytes > MAX_KEY_BYTES) {
            throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                    "The index keys of one write exceed %d bytes. Index fewer array elements or shorter values.",
                    MAX_KEY_BYTES);
        }
        IndexKeys.charge(bytes);
    }

    /** Whether a proposal that inserts this much is full. */
    public static boolean isInsertFull(int documents, long bytes, int factor) {
        boolean large = bytes >= (long) documents * LARGE_DOCUMENT_BYTES;
        return documents >= factor * PROPOSAL_DOCUMENTS
                || bytes >= Math.max(large ? LARGE_INSERT_BYTES : 0, factor * PROPOSAL_BYTES);
    }
}
