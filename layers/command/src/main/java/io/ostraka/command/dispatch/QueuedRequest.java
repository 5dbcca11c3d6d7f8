package io.ostraka.command.dispatch;

import io.ostraka.core.memory.MemoryAdmission;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Operations;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lists a request in {@code $currentOp} while it waits for the memory to be parsed. Used by the request's thread. */
@NullMarked
final class QueuedRequest implements MemoryAdmission.Waiter, AutoCloseable {
    private final Operations operations;
    private final boolean listed;
    private final Supplier<Operation> factory;
    private @Nullable Operation operation;

    /** @param listed false for an unknown command */
    QueuedRequest(Operations operations, boolean listed, Supplier<Operation> factory) {
        this.operations = operations;
        this.listed = listed;
        this.factory = factory;
    }

    @Override
    public void waitFor(CompletableFuture<?> admitted, long nanos) {
        if (operation == null) {
            operation = factory.get();
            if (listed) {
                operations.begin(operation);
            }
        }
        operation.waitForMemory(admitted, nanos);
    }

    @Override
    public void close() {
        if (operation != null) {
            operations.end(operation);
        }
    }
}
