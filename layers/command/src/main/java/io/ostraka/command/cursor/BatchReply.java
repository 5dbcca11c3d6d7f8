package io.ostraka.command.cursor;

import static io.ostraka.core.error.ErrorCode.BSON_OBJECT_TOO_LARGE;

import io.ostraka.core.bson.BsonCheck;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.operation.Operation;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/**
 * Builds a cursor reply from raw documents, limited by count and bytes. The first document is always accepted. Not
 * thread-safe.
 */
public final class BatchReply {
    /** The maximum size of a batch. */
    public static final int MAX_BYTES = 16 << 20;

    /** The maximum result size: a stored document plus room for fields that a stage adds. */
    public static final int MAX_DOCUMENT_BYTES = MAX_BYTES + (16 << 10);

    /** The approximate size of the reply around a single document. */
    private static final int OVERHEAD = 64;

    /** The type, name and terminator that precede a document in the array, at most. */
    private static final int ELEMENT_BYTES = 9;

    /** A router holds one batch per shard for each of its cursors. */
    private static final int ROUTED_BYTES = 1 << 20;

    private static final int LARGE_BYTES = 32 << 10;

    private final String namespace;
    private final int maxDocuments;
    private final RawBuilder reply = new RawBuilder(OVERHEAD);
    private final BsonDocument beside = new BsonDocument();

    /** Large documents and those that follow them. They are copied when the reply's size is known, not each time that it grows. */
    private final List<RawDocument> deferred = new ArrayList<>();

    private int count;
    private int bytes;
    private int lastSize;
    private int maxBytes = MAX_BYTES;
    private MemoryAccount memory;
    private boolean last;

    private BatchReply(String field, String namespace, int maxDocuments) {
        this.namespace = namespace;
        this.maxDocuments = maxDocuments;
        reply.openDocument("cursor").openArray(field);
    }

    /** Starts a first batch. A size of 0 only opens the cursor. */
    public static BatchReply first(String namespace, int maxDocuments) {
        return new BatchReply("firstBatch", namespace, maxDocuments);
    }

    public static BatchReply next(String namespace, int maxDocuments) {
        return new BatchReply("nextBatch", namespace, maxDocuments);
    }

    /**
     * Charges the batch to a request. When memory is short the batch ends early, unless no getMore can follow.
     *
     * @param singleBatch whether the cursor is closed after this batch
     */
    BatchReply chargedTo(Operation operation, boolean singleBatch) {
        boolean routed = operation.client().ofCluster()
                && (operation.command().equals("getMore")
                        || operation.options().shardVersion().isPresent());
        memory = operation.memory();
        // Internal reads of metadata expect all of it in the first batch.
        last = singleBatch || (operation.client().ofCluster() && !routed);
        if (routed && !singleBatch) {
            maxBytes = ROUTED_BYTES;
        }
        return this;
    }

    /** Whether the cursor should not read ahead, because it would keep a large document while memory is short. */
    public boolean endsEarly() {
        return lastSize > ROUTED_BYTES
                && memory != null
                && !last
                && !memory.pool().hasSpare(0);
    }

    /** Whether no further document is wanted. */
    public boolean isFull() {
        return count >= maxDocuments || bytes >= maxBytes || endsEarly();
    }

    /**
     * Adds a document, or returns false if it must wait for the next batch. Throws if it is too large or too deeply
     * nested for any batch.
     */
    public boolean add(RawDocument document) {
        if (count >= maxDocuments || count > 0 && bytes + ELEMENT_BYTES + document.size() > maxBytes) {
            return false;
        }
        if (count > 0 && memory != null) {
            if (last) {
                memory.holdReply(bytes + document.size());
            } else if (!memory.tryHoldReply(bytes + document.size())) {
                return false;
            }
        }
        if (document.size() > MAX_DOCUMENT_BYTES) {
            throw BSON_OBJECT_TOO_LARGE.because(
                    "A result document of %d bytes is larger than the limit of %d. Reduce it with $project or $unwind.",
                    document.size(), MAX_DOCUMENT_BYTES);
        }
        BsonCheck.depth(document, BsonCheck.MAX_ANSWER_DEPTH);
        // A slice of a much larger array would keep that array alive.
        if (document.size() >= Math.max(LARGE_BYTES, document.array().length / 8)) {
            deferred.add(document);
        } else if (!deferred.isEmpty() && deferred.size() < MAX_BYTES / LARGE_BYTES) {
            deferred.add(document.compact());
        } else {
            copyDeferred();
            if (count == 0) {
                reply.expect(document.size() + OVERHEAD + namespace.length());
            }
            reply.put(Integer.toString(count), document);
        }
        count++;
        lastSize = document.size();
        bytes += document.size() + ELEMENT_BYTES;
        return true;
    }

    private void copyDeferred() {
        if (!deferred.isEmpty()) {
            int index = count - deferred.size();
            for (RawDocument document : deferred) {
                reply.put(Integer.toString(index++), document);
            }
            deferred.clear();
        }
    }

    public int count() {
        return count;
    }

    public int maxDocuments() {
        return maxDocuments;
    }

    /** A field beside {@code id} and {@code ns}, such as {@code partialResultsReturned}. */
    public BatchReply with(String name, BsonValue value) {
        beside.put(name, value);
        return this;
    }

    /** Builds the reply. The cursor ID is 0 after the last batch. */
    public RawDocument finish(long cursorId) {
        if (!deferred.isEmpty()) {
            reply.expect(deferred.stream()
                            .mapToInt(each -> each.size() + ELEMENT_BYTES)
                            .sum()
                    + OVERHEAD
                    + namespace.length());
            copyDeferred();
        }
        reply.close();
        reply.put("id", cursorId).put("ns", namespace);
        beside.forEach(reply::put);
        return reply.close().buildShortLived();
    }
}
