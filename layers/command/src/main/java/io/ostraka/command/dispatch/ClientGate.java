package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Runs around each authorized and parsed command of a client. The requests of cluster members bypass it. Thread-safe. */
@NullMarked
public interface ClientGate {
    ClientGate OPEN = (_, _, _, execution) -> execution.get();

    /** Returns the reply of {@code execution}, or throws to reject the command. */
    RawDocument run(String command, Fields fields, Operation operation, Supplier<RawDocument> execution);
}
