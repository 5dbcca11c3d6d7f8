package io.ostraka.command.cursor;

import static io.ostraka.core.error.ErrorCode.IDL_FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonValue;

/**
 * {@code killCursors}: ends cursors of one collection.
 *
 * <pre>{ killCursors: name, cursors: [long, …] }
 *   →  { cursorsKilled, cursorsNotFound, cursorsAlive, cursorsUnknown }</pre>
 */
public final class KillCursorsCommand extends DeclaredCommand<KillCursorsCommand.Request> {
    /** @param ids the cursors' ids, at least one */
    public record Request(String namespace, List<Long> ids) {}

    private final CursorRegistry cursors;

    public KillCursorsCommand(CursorRegistry cursors) {
        super(CrudSpecs.KILL_CURSORS.withParser(KillCursorsCommand::parseRequest));
        this.cursors = cursors;
    }

    private static Request parseRequest(Fields fields) {
        if (!fields.has("cursors")) {
            throw IDL_FAILED_TO_PARSE.because("BSON field 'killCursors.cursors' is missing but a required field");
        }
        List<BsonValue> ids =
                fields.array("cursors").stream().filter(id -> !id.isNull()).toList();

        for (BsonValue id : ids) {
            if (!id.isInt64()) {
                throw TYPE_MISMATCH.because("BSON field 'killCursors.cursors' must contain only values of type 'long'");
            }
        }
        return new Request(
                fields.database() + "." + fields.ownString(),
                ids.stream().map(id -> id.asInt64().getValue()).toList());
    }

    @Override
    public RawDocument run(Request request, Operation operation) {
        BsonArray killed = new BsonArray();
        BsonArray notFound = new BsonArray();
        for (long id : request.ids()) {
            (cursors.kill(id, request.namespace()) ? killed : notFound).add(new BsonInt64(id));
        }
        return RawDocument.of(new BsonDocument("cursorsKilled", killed)
                .append("cursorsNotFound", notFound)
                .append("cursorsAlive", new BsonArray())
                .append("cursorsUnknown", new BsonArray()));
    }
}
