package io.ostraka.node.write;

/** Bounds of one proposal of a command that writes many documents. */
public final class WriteLimits {
    /** Bytes of documents after which a proposal is full. */
    public static final int PROPOSAL_BYTES = 1 << 20;
    /** Documents after which it is. */
    public static final int PROPOSAL_DOCUMENTS = 1_000;
    /** Where members are distant, a bulk write needs larger proposals to fill a round trip. */
    static final int DISTANT_FACTOR = 4;

    /** Documents a background task writes at once. */
    public static final int BACKGROUND_DOCUMENTS = 100;

    /** The size of a transaction that every member can commit. */
    static final long MIN_TRANSACTION_BYTES = 48L << 20;

    /** A transaction is one proposal, which replication and the applier copy several times. */
    static final long TRANSACTION_BYTES =
            Math.clamp(Runtime.getRuntime().maxMemory() / 12, MIN_TRANSACTION_BYTES, 320L << 20);

    /** The encoded size of any other write. */
    static final int WRITE_BYTES = 64 << 20;

    /** Large documents cost little but the disk sync, so more of their bytes share one. It stays below a humongous object. */
    private static final int LARGE_INSERT_BYTES = 7 << 19;

    private static final int LARGE_DOCUMENT_BYTES = 32 << 10;

    private WriteLimits() {}

    /** Whether a proposal that inserts this much is full. */
    public static boolean isInsertFull(int documents, long bytes, int factor) {
        boolean large = bytes >= (long) documents * LARGE_DOCUMENT_BYTES;
        return documents >= factor * PROPOSAL_DOCUMENTS
                || bytes >= Math.max(large ? LARGE_INSERT_BYTES : 0, factor * PROPOSAL_BYTES);
    }
}
