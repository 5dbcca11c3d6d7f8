package io.ostraka.command.cursor;

import io.ostraka.core.operation.Operation;

/** The source of a cursor's batches. The registry allows one thread at a time. */
public interface OpenCursor extends AutoCloseable {
    /**
     * Adds documents until the batch is full or none are available, and keeps a rejected document for the next batch.
     * The registry closes the cursor after an exception.
     *
     * @return whether the cursor is exhausted
     */
    boolean fill(BatchReply batch, Operation operation);

    /** Returns the bytes of documents buffered for the next batch. */
    long bufferedBytes();

    /** Releases all resources. Called once. */
    @Override
    void close();
}
