package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryAdmission;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationWrites;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonString;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lists a request in {@code $currentOp} while it waits for the memory to be parsed. Used by the request's thread. */
@NullMarked
final class QueuedRequest implements MemoryAdmission.Waiter, AutoCloseable {
    private final Operations operations;
    private final String command;
    private final RawDocument body;
    private final Client client;
    private final CompletableFuture<CommandException> killed;
    private final Clock clock;
    private @Nullable Operation operation;

    /** {@code command} is empty for an unknown one, which is not listed. */
    QueuedRequest(
            Operations operations,
            String command,
            RawDocument body,
            Client client,
            CompletableFuture<CommandException> killed,
            Clock clock) {
        this.operations = operations;
        this.command = command;
        this.body = body;
        this.client = client;
        this.killed = killed;
        this.clock = clock;
    }

    /** Returns the deadline of the current thread's request. Its wait for memory counts towards {@code maxTimeMS}. */
    static Deadline deadline(Clock clock, long maxTimeMillis) {
        Deadline fromNow = Deadline.in(clock, maxTimeMillis);
        if (fromNow.isNever()) {
            return fromNow;
        }
        return new Deadline(
                clock, fromNow.atNanos() - MemoryAccount.current().admission().waitedNanos());
    }

    @Override
    public void waitFor(CompletableFuture<?> admitted, long nanos) {
        if (operation == null) {
            operation = createOperation();
            if (!command.isEmpty()) {
                operations.begin(operation);
            }
        }
        operation.waitForMemory(admitted, nanos);
    }

    /** Represents the unparsed request, so that its time limit and its cancellation end the wait. */
    private Operation createOperation() {
        RawCursor limit = body.find("maxTimeMS");
        long millis = limit != null && limit.isNumber()
                ? Math.min(Integer.MAX_VALUE, limit.value().asNumber().longValue())
                : 0;
        RawCursor first = body.cursor();
        return new Operation(
                operations.nextId(),
                client,
                command,
                first.next() && first.type() == BsonType.STRING && first.valueSize() <= Namespace.MAX_BYTES
                        ? new RawBuilder().element(first).build()
                        : RawDocument.EMPTY,
                Operation.Options.of(body.get("$db") instanceof BsonString database ? database.getValue() : "admin"),
                deadline(clock, millis),
                clock.nanos(),
                killed,
                new OperationWrites());
    }

    @Override
    public void close() {
        if (operation != null) {
            operations.end(operation);
        }
    }
}
