package io.ostraka.router.write;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Ids;
import java.util.List;
import org.bson.BsonObjectId;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Routes the documents of one insert command that have no {@code _id}, and generates one for each. Not thread-safe.
 *
 * <p>Each attempt of a retryable insert generates other values, but must reach the shard that has the first attempt's result.
 * If the shard key includes {@code _id}, the result is therefore stored on the owner of a key that every attempt derives
 * alike. Usually that shard also owns the document; otherwise the insert is a {@link Route.Handover}.
 */
@NullMarked
final class GeneratedIds {
    /** In a ranged key, new ObjectIds share a chunk with this one, unless a chunk starts in the future. */
    private static final BsonValue HIGHEST_OBJECT_ID = new BsonObjectId(new ObjectId("f".repeat(24)));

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
        return options.lsid().isPresent()
                && options.txnNumber().isPresent()
                && options.transaction() == Operation.InTransaction.NO
                && key.fields().contains("_id");
    }

    /** Routes a document to the same shard in every attempt. Requires {@link #affectRetries}. */
    Route routeRetryable(int index, RoutingTable table) {
        RawDocument keyFields = keyFields(documents.get(index), table.key());
        boolean hashed = table.key().isHashed(table.key().fields().indexOf("_id"));
        ShardId shard = owner(hashed ? statementIdentity(index) : HIGHEST_OBJECT_ID, keyFields, table);
        for (int tries = 1; !owner(id(index), keyFields, table).equals(shard); tries++) {
            if (!hashed || tries == MAX_TRIES) {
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

    private BsonValue statementIdentity(int index) {
        return new RawBuilder()
                .put("lsid", options.lsid().orElseThrow())
                .put("txnNumber", options.txnNumber().orElseThrow())
                .put("stmtId", options.statement(index))
                .build()
                .toBson();
    }

    /** Returns the top-level fields that hold the shard key, so that a try does not copy a large document. */
    private static RawDocument keyFields(RawDocument document, ShardKey key) {
        RawBuilder fields = new RawBuilder();
        for (RawCursor field = document.cursor(); field.next(); ) {
            String name = field.name();
            if (key.fields().stream().anyMatch(path -> path.equals(name) || path.startsWith(name + "."))) {
                fields.element(field);
            }
        }
        return fields.build();
    }

    private static ShardId owner(BsonValue id, RawDocument keyFields, RoutingTable table) {
        return table.ownerOf(table.key().keyOf(prependId(id, keyFields)));
    }

    private static RawDocument prependId(BsonValue id, RawDocument document) {
        return new RawBuilder(document.size() + 32)
                .put("_id", id)
                .elements(document)
                .build();
    }
}
