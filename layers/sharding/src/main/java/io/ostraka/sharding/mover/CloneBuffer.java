package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.migration.MigrationWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Collects a donor's batches until they fill a table file. Not thread-safe. */
@NullMarked
public final class CloneBuffer {
    /** Four of the donor's usual batches reach this. */
    private static final int FULL_BYTES = 7 << 19;

    /** Clients' writes wait while a table is applied, and its index entries take most of that time. */
    private static final int FULL_ENTRIES = 7_000;

    /** Clients' writes also wait while a table replicates, so a slow link gets smaller ones. */
    private static final long TARGET_COMMIT_NANOS = 250_000_000;

    /** Limits how long documents from a slow donor wait for more. */
    private static final long MAX_AGE_NANOS = 2_000_000_000;

    private final ShardKey key;
    private final int fullDocuments;

    private List<MigrationWriter.Cloned> documents = new ArrayList<>();
    private long bytes;
    private long startedNanos;

    /** Zero until a commit has shown the speed of replication. */
    private long targetBytes;

    /** The highest shard key that was stored or added. */
    private byte[] highestKey = new byte[0];

    /** The highest shard key before the buffered documents. */
    private byte[] highestWritten = highestKey;

    CloneBuffer(ShardKey key, int indexes) {
        fullDocuments = FULL_ENTRIES / indexes;
        this.key = key;
    }

    /** Reports a document that an earlier attempt left in the range. */
    void stored(RawDocument document) {
        raise(key.keyOfStored(document));
    }

    private void raise(byte[] shardKey) {
        highestKey = Arrays.compareUnsigned(shardKey, highestKey) > 0 ? shardKey : highestKey;
    }

    /** Divides a donor's batch evenly if it has enough documents for several tables of {@code factor} times the usual size. */
    List<List<RawDocument>> split(List<RawDocument> batch, int factor) {
        int count = Math.max(1, batch.size() / (factor * fullDocuments));
        return IntStream.range(0, count)
                .mapToObj(part -> batch.subList(part * batch.size() / count, (part + 1) * batch.size() / count))
                .toList();
    }

    /** Adds a batch in any order. In shard key order, few of its documents can have been cloned before. */
    void add(List<RawDocument> batch, long nowNanos) {
        if (documents.isEmpty()) {
            startedNanos = nowNanos;
            highestWritten = highestKey;
        }
        for (RawDocument document : batch) {
            byte[] shardKey = key.keyOfStored(document);
            raise(shardKey);
            documents.add(new MigrationWriter.Cloned(document, Arrays.compareUnsigned(shardKey, highestWritten) <= 0));
            bytes += document.size();
        }
    }

    long bytes() {
        return bytes;
    }

    boolean isFull(long nowNanos) {
        return bytes >= targetBytes || documents.size() >= fullDocuments || nowNanos - startedNanos >= MAX_AGE_NANOS;
    }

    List<MigrationWriter.Cloned> take() {
        List<MigrationWriter.Cloned> taken = documents;
        documents = new ArrayList<>();
        bytes = 0;
        return taken;
    }

    /** Adapts the size to the duration of a commit. */
    void committed(long committedBytes, long nanos) {
        targetBytes = tableBytesAfter(committedBytes, nanos);
    }

    /** Returns the size of the next table, given the size of the last one and the duration of its commit. */
    public static long tableBytesAfter(long committedBytes, long nanos) {
        return Math.min(FULL_BYTES, committedBytes * TARGET_COMMIT_NANOS / Math.max(1, nanos));
    }
}
