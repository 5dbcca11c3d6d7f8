package io.ostraka.command.cursor;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import java.util.Optional;
import java.util.OptionalInt;
import org.bson.BsonInt64;
import org.bson.BsonValue;

/**
 * {@code getMore}: the next batch of a cursor.
 *
 * <pre>{ getMore: long, collection: name, batchSize: n?, maxTimeMS: n? }  →  { cursor: { nextBatch, id, ns } }</pre>
 *
 * Without a batch size, as much as fits into 16 MB.
 */
public final class GetMoreCommand extends DeclaredCommand<GetMoreCommand.Request> {
    public record Request(long id, String namespace, OptionalInt batchSize) {}

    private final CursorRegistry cursors;

    public GetMoreCommand(CursorRegistry cursors) {
        super(CrudSpecs.GET_MORE.withParser(GetMoreCommand::parseRequest));
        this.cursors = cursors;
    }

    private static Request parseRequest(Fields fields) {
        BsonValue id = fields.own();
        if (!(id instanceof BsonInt64)) {
            throw io.ostraka.core.error.ErrorCode.TYPE_MISMATCH.because(
                    "BSON field 'getMore.getMore' is the wrong type, expected type 'long'");
        }
        String collection = fields.requiredString("collection");
        if (collection.isEmpty()) {
            throw io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE.because("Collection names cannot be empty");
        }
        OptionalInt batchSize = fields.count("batchSize");
        if (batchSize.isPresent() && batchSize.getAsInt() == 0) {
            batchSize = OptionalInt.empty();
        }
        IgnoredOptions.accept(fields, "term");
        IgnoredOptions.accept(fields, "lastKnownCommittedOpTime");
        return new Request(id.asInt64().getValue(), fields.database() + "." + collection, batchSize);
    }

    @Override
    public boolean readsChangeStream(RawDocument request) {
        return request.get("getMore") instanceof BsonInt64 id
                && cursors.originatingCommand(id.getValue())
                        .filter(RetryLabels::opensChangeStream)
                        .isPresent();
    }

    @Override
    public Optional<Deadline> cursorDeadline(RawDocument request) {
        return request.get("getMore") instanceof BsonInt64 id ? cursors.nextDeadline(id.getValue()) : Optional.empty();
    }

    @Override
    public RawDocument run(Request request, Operation operation) {
        return cursors.next(
                request.id(), request.namespace(), request.batchSize().orElse(Integer.MAX_VALUE), operation);
    }
}
