package io.ostraka.command.admin;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.AdminSpecs;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Operations;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * {@code currentOp} and {@code killOp} of one process.
 *
 * <pre>
 * { currentOp: 1, $all: b?, $ownOps: b?, field: condition, … }  →  { inprog: [ {…}, … ] }
 * { killOp: 1, op: n }  →  { info: "attempting to kill op" }
 * </pre>
 */
final class OperationCommands {
    private static final org.slf4j.Logger LOG = org.slf4j.LoggerFactory.getLogger("COMMAND");

    private final CurrentOperations current;
    private final Operations operations;
    private final Function<RawDocument, Predicate<RawDocument>> filters;
    private final BooleanSupplier fsyncLocked;

    OperationCommands(
            CurrentOperations current,
            Operations operations,
            Function<RawDocument, Predicate<RawDocument>> filters,
            BooleanSupplier fsyncLocked) {
        this.current = current;
        this.operations = operations;
        this.filters = filters;
        this.fsyncLocked = fsyncLocked;
    }

    List<Command<?>> all() {
        return List.of(currentOp(), killOp());
    }

    Command<?> currentOp() {
        return DiagnosticSpecs.CURRENT_OP.handle(this::inProgress);
    }

    Command<?> killOp() {
        return AdminSpecs.KILL_OP.handle((fields, _) -> kill(fields));
    }

    private BsonDocument inProgress(Fields fields, Operation operation) {
        RawBuilder conditions = new RawBuilder();
        RawCursor cursor = fields.body().cursor();
        cursor.next();
        while (cursor.next()) {
            String name = cursor.name();
            boolean option = Fields.isGeneric(name) || name.equals("$all") || name.equals("$ownOps");
            if (!option) {
                conditions.element(cursor);
            }
        }
        Predicate<RawDocument> wanted = filters.apply(conditions.build());
        BsonArray rows = new BsonArray();
        operation.client().permit().visible(current.documents(fields.bool("$all", false), true)).stream()
                .filter(wanted)
                .forEach(row -> rows.add(row.toBson()));
        BsonDocument reply = new BsonDocument("inprog", rows);
        return fsyncLocked.getAsBoolean()
                ? reply.append("fsyncLock", BsonBoolean.TRUE)
                        .append("info", new BsonString("use db.fsyncUnlock() to release the lock"))
                : reply;
    }

    private BsonDocument kill(Fields fields) {
        int id = OperationIds.parse(fields.requiredValue("op"));
        if (!operations.kill(id)) {
            LOG.debug("killOp: nothing of number {} runs any more", id);
        }
        return new BsonDocument("info", new BsonString("attempting to kill op"));
    }
}
