package io.ostraka.command.transaction;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardKey;
import org.bson.BsonObjectId;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/**
 * The shard key value that routes every attempt of a retryable insert whose {@code _id} a router generates. Its owner must have
 * the insert's result.
 */
@NullMarked
public final class RetryKey {
    /** In a ranged key, new ObjectIds share a chunk with this one, unless a chunk starts in the future. */
    private static final BsonValue HIGHEST_OBJECT_ID = new BsonObjectId(new ObjectId("f".repeat(24)));

    private RetryKey() {}

    /** Whether each attempt of an operation can generate another shard key value. */
    public static boolean appliesTo(ShardKey key, Operation.Options options) {
        return options.lsid().isPresent()
                && options.txnNumber().isPresent()
                && options.transaction() == Operation.InTransaction.NO
                && key.fields().contains("_id");
    }

    public static boolean hashesId(ShardKey key) {
        return key.isHashed(key.fields().indexOf("_id"));
    }

    /** Returns the key of a statement, whether or not its document has an {@code _id} yet. Requires {@link #appliesTo}. */
    public static byte[] of(ShardKey key, RawDocument document, Operation.Options options, int statement) {
        BsonValue id = hashesId(key)
                ? new RawBuilder()
                        .put("lsid", options.lsid().orElseThrow())
                        .put("txnNumber", options.txnNumber().orElseThrow())
                        .put("stmtId", statement)
                        .build()
                        .toBson()
                : HIGHEST_OBJECT_ID;
        return withId(key, document, id);
    }

    /** Returns the shard key value that a document would have with another {@code _id}. */
    public static byte[] withId(ShardKey key, RawDocument document, BsonValue id) {
        RawBuilder fields = new RawBuilder().put("_id", id);
        for (RawCursor field = document.cursor(); field.next(); ) {
            String name = field.name();
            if (!name.equals("_id")
                    && key.fields().stream().anyMatch(path -> path.equals(name) || path.startsWith(name + "."))) {
                fields.element(field);
            }
        }
        return key.keyOf(fields.build());
    }
}
