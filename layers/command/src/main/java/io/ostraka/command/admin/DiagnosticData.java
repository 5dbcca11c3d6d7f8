package io.ostraka.command.admin;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandTable;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.bson.BsonDateTime;
import org.jspecify.annotations.NullMarked;

/** Implements {@code getDiagnosticData}, which exporters read. */
@NullMarked
final class DiagnosticData {
    private DiagnosticData() {}

    static Command<?> command(Supplier<CommandTable> table, Clock clock) {
        return DiagnosticSpecs.GET_DIAGNOSTIC_DATA.handleRaw((_, operation) -> {
            RawBuilder reply = new RawBuilder().openDocument("data").put("start", new BsonDateTime(clock.wallMillis()));
            for (String name : List.of("serverStatus", "replSetGetStatus")) {
                try {
                    reply.put(name, run(table.get().get(name), operation));
                } catch (CommandException notInReplicaSet) {
                    operation.checkAlive();
                }
            }
            return reply.put("end", new BsonDateTime(clock.wallMillis()))
                    .close()
                    .build();
        });
    }

    private static <R> RawDocument run(Command<R> command, Operation operation) {
        RawDocument body = new RawBuilder().put(command.name(), 1).build();
        return command.run(command.parse(new Fields(command.name(), "admin", body, Map.of())), operation);
    }
}
