package io.ostraka.sharding.config;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandDecorator;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Timeouts;
import io.ostraka.sharding.remote.ShardClients;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * Reports a command's long wait for a shard as a timeout. A router would take the shard's own error for a failover of the
 * config servers, and resend the command for as long as the outage lasts.
 */
@NullMarked
record ShardOutageReporter<R>(Command<R> inner) implements CommandDecorator<R> {
    static Command<?> of(Command<?> command) {
        return new ShardOutageReporter<>(command);
    }

    @Override
    public RawDocument run(R request, Operation operation) {
        Deadline election = Deadline.in(operation.deadline().clock(), Timeouts.PRIMARY.millis());
        try {
            return inner.run(request, operation);
        } catch (CommandException e) {
            if (e.extra().get(ShardClients.UNAVAILABLE_FIELD) instanceof BsonString shard && election.hasPassed()) {
                throw ErrorCode.EXCEEDED_TIME_LIMIT.because(
                        "%s timed out waiting for the primary of shard '%s': %s",
                        name(), shard.getValue(), String.valueOf(e.getMessage()));
            }
            throw e;
        }
    }
}
