package io.ostraka.command.dispatch;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Cancellation;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Binds a command's cancellation check and its guard against large decoded values to the current thread, until it is closed. It is
 * one object instead of three lambdas, because each of those costs a call into the JVM until the optimizing compiler has run.
 */
@NullMarked
final class RunningCommand implements Runnable, LongConsumer, BooleanSupplier, AutoCloseable {
    private final Command<?> command;
    private final Operation operation;
    private final Operation waiter;
    private final @Nullable Runnable enclosingCheck;
    private final @Nullable LongConsumer enclosingGuard;

    RunningCommand(Command<?> command, Operation operation, Operation waiter) {
        this.command = command;
        this.operation = operation;
        this.waiter = waiter;
        enclosingCheck = Cancellation.swap(this);
        // Servers build internal commands themselves, in batches of bounded size.
        enclosingGuard = Decoding.swapGuard(command.needs().internal() ? null : this);
    }

    /** Throws if the command was killed or has timed out. */
    @Override
    public void run() {
        waiter.checkAlive();
    }

    /** Holds the memory for a value that is about to be decoded. */
    @Override
    public void accept(long heapBytes) {
        operation.memory().holdDecoded(heapBytes);
    }

    /** Whether the command can still be run again from its start. */
    @Override
    public boolean getAsBoolean() {
        return operation.isRepeatable() || (command.is(CommandTrait.ENDS_TRANSACTION) && !operation.hasProposed());
    }

    @Override
    public void close() {
        var _ = Decoding.swapGuard(enclosingGuard);
        var _ = Cancellation.swap(enclosingCheck);
    }
}
