package io.ostraka.sharding.shard;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandDecorator;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.sharding.protocol.ConfirmStepRequest;
import io.ostraka.sharding.protocol.DdlReplies.ConfirmStepReply;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.bson.BsonBinary;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Runs a DDL step only if the config server primary still waits for it. A repeated step first waits for the earlier attempt, so
 * an attempt that has passed the check ends before its coordinator continues. Thread-safe.
 */
@NullMarked
public final class DdlFence {
    private record Target(String command, String database, BsonValue name) {}

    private final Supplier<ConfigLink> config;
    private final Map<Target, CompletableFuture<Boolean>> running = new ConcurrentHashMap<>();

    public DdlFence(Supplier<ConfigLink> config) {
        this.config = config;
    }

    /** Adds the check to a command that can be a DDL step, and returns any other unchanged. */
    public Command<?> around(Command<?> command) {
        return ConfirmStepRequest.FENCED_COMMANDS.contains(command.name()) ? new Fenced<>(command, this) : command;
    }

    private RawDocument run(ConfirmStepRequest step, Operation operation, Supplier<RawDocument> body) {
        Target target = new Target(
                operation.command(), operation.database(), operation.request().get(operation.command()));
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        for (var earlier = running.putIfAbsent(target, ended);
                earlier != null;
                earlier = running.putIfAbsent(target, ended)) {
            var _ = operation.await(earlier);
        }
        try {
            if (!isPending(step, operation)) {
                // The error is transient, so that a deposed primary does not report the operation as failed.
                throw ErrorCode.HOST_UNREACHABLE.because(
                        "Rejected a delayed %s: the config server primary no longer waits for it", operation.command());
            }
            return body.get();
        } finally {
            running.remove(target);
            ended.complete(true);
        }
    }

    private boolean isPending(ConfirmStepRequest step, Operation operation) {
        try {
            return ConfirmStepReply.parse(config.get().ask(step.toBson(), operation))
                    .pending();
        } catch (CommandException e) {
            // The coordinator must retry, not roll back a long index build.
            throw e.code() == ErrorCode.CONFIG_SERVER_UNREACHABLE
                    ? ErrorCode.EXCEEDED_TIME_LIMIT.because(
                            "Cannot confirm %s with the config servers: %s",
                            operation.command(), String.valueOf(e.getMessage()))
                    : e;
        }
    }

    private record Fenced<R>(Command<R> inner, DdlFence fence) implements CommandDecorator<R> {
        @Override
        public RawDocument run(R request, Operation operation) {
            return operation.client().ofCluster() && operation.request().get(Fields.DDL_STEP) instanceof BsonBinary step
                    ? fence.run(new ConfirmStepRequest(step.asUuid()), operation, () -> inner.run(request, operation))
                    : inner.run(request, operation);
        }
    }
}
