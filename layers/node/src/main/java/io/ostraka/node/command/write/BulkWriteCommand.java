package io.ostraka.node.command.write;

import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.write.BulkWriteRequest;
import io.ostraka.command.request.write.BulkWriteResults;
import io.ostraka.command.request.write.DeleteRequest;
import io.ostraka.command.request.write.InsertRequest;
import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.command.support.FirstBatch;
import io.ostraka.node.write.ReservedCollections;

/**
 * {@code bulkWrite}: inserts, updates and deletes of several collections.
 *
 * <pre>
 * { bulkWrite: 1, ops: [ { insert|update|delete: which of nsInfo, … } ], nsInfo: [ { ns } ], ordered?, errorsOnly?, cursor? }
 *   →  { cursor: { firstBatch: [ { ok, idx, n, nModified?, upserted?, code?, errmsg? } ], … }, nErrors, nInserted, … }
 * </pre>
 */
public final class BulkWriteCommand extends DeclaredCommand<BulkWriteRequest> {
    private final InsertCommand insert;
    private final UpdateCommand update;
    private final DeleteCommand delete;
    private final MixedWrites mixed;
    private final CursorRegistry cursors;

    public BulkWriteCommand(
            InsertCommand insert,
            UpdateCommand update,
            DeleteCommand delete,
            MixedWrites mixed,
            CursorRegistry cursors) {
        super(CrudSpecs.BULK_WRITE);
        this.mixed = mixed;
        this.insert = insert;
        this.update = update;
        this.delete = delete;
        this.cursors = cursors;
    }

    @Override
    public RawDocument run(BulkWriteRequest request, Operation operation) {
        BulkWriteResults results = BulkWriteResults.of(request, this::run, mixed, operation);
        return results.reply(
                rows -> FirstBatch.of(rows, BulkWriteRequest.NAMESPACE, request.batchSize(), cursors, operation));
    }

    private RawDocument run(BulkWriteRequest.Kind kind, Fields fields, Operation part) {
        if (fields.database().equals("local")) {
            throw ReservedCollections.notReplicated(name(), new Namespace("local", fields.collection()));
        }
        return switch (kind) {
            case INSERT -> insert.run(InsertRequest.parse(fields), part);
            case UPDATE -> update.run(UpdateRequest.parse(fields), part);
            case DELETE -> delete.run(DeleteRequest.parse(fields), part);
        };
    }
}
