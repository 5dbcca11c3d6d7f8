package io.ostraka.command.dispatch;

import io.ostraka.core.operation.ClusterTimeSource;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.WriteId;
import org.jspecify.annotations.NullMarked;

/** Gives each write command its {@link WriteId}. The first server that receives the command chooses it. */
@NullMarked
final class WriteIds {
    private static final long ODD_MULTIPLIER = 0x9E3779B97F4A7C15L;

    private WriteIds() {}

    static void assign(Command<?> command, Operation operation, ClusterTimeSource time) {
        WriteId sent = operation.client().header().writeId();
        if (sent != null) {
            operation.writes().assignId(sent);
            operation.writes().markMultiDocument();
        } else if (command.needs().kind() == CommandRequirements.Kind.WRITE) {
            operation.writes().assignId(create(operation, time));
        } else if (WriteConcernGate.outputStage(operation.request()).isPresent()) {
            operation.writes().assignId(create(operation, time));
            operation.writes().markMultiDocument();
        }
    }

    /** The operation's number distinguishes the commands of one server, and its session and start those of several. */
    private static WriteId create(Operation operation, ClusterTimeSource time) {
        long origin = operation.startedNanos() + operation.options().lsid().hashCode();
        return new WriteId(time.clusterTime(), Long.hashCode(origin * ODD_MULTIPLIER + operation.id()));
    }
}
