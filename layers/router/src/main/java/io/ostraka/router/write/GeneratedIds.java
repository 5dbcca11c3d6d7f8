package io.ostraka.router.write;

import io.ostraka.command.transaction.RetryKey;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Ids;
import java.util.List;
import org.bson.BsonObjectId;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Routes the documents of one insert command that have no {@code _id}, and generates one for each. Not thread-safe.
 *
 * <p>Each attempt of a retryable insert generates other values, but must reach the shard that has the first attempt's result.
 * If the shard key includes {@code _id}, the result is therefore stored on the owner of its {@link RetryKey}.
 * Usually that shard also owns the document; otherwise the insert is a {@link Route.Handover}.
 */
@NullMarked
final class GeneratedIds {
    /** Finding an {@code _id} whose hash a given shard owns takes one try per shard on average. */
    private static final int MAX_TRIES = 1_000;

    private final List<RawDocument> documents;
    private final Ids ids;
    private final Operation.Options options;
    /** A document keeps its {@code _id} when it is routed again, unless its shard has changed. */
    private final @Nullable BsonValue[] generated;

    GeneratedIds(List<RawDocument> documents, Ids ids, Operation.Options options) {
        this.documents = documents;
        this.ids = ids;
        this.options = options;
        this.generated = new BsonValue[documents.size()];
    }

    /** Returns the document at a position, with an {@code _id}. */
    RawDocument document(int index) {
        return prependId(id(index), documents.get(index));
    }

    /** Whether a retry can generate a document with another shard key value. */
    boolean affectRetries(ShardKey key) {
        return RetryKey.appliesTo(key, options);
    }

    /** Routes a document to the same shard in every attempt. Requires {@link #affectRetries}. */
    Route routeRetryable(int index, RoutingTable table) {
        ShardKey key = table.key();
        RawDocument given = documents.get(index);
        ShardId shard = table.ownerOf(RetryKey.of(key, given, options, options.statement(index)));
        for (int tries = 1;
                !table.ownerOf(RetryKey.withId(key, given, id(index))).equals(shard);
                tries++) {
            if (!RetryKey.hashesId(key) || tries == MAX_TRIES) {
                return new Route.Handover(shard, document(index));
            }
            generated[index] = null;
        }
        return new Route.One(shard, document(index));
    }

    private BsonValue id(int index) {
        BsonValue id = generated[index];
        if (id == null) {
            id = new BsonObjectId(ids.documentId());
            generated[index] = id;
        }
        return id;
    }

    private static RawDocument prependId(BsonValue id, RawDocument document) {
        return new RawBuilder(document.size() + 32)
                .put("_id", id)
                .elements(document)
                .build();
    }
}
