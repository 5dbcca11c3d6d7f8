package io.ostraka.command.dispatch;

import io.ostraka.core.operation.Operation;
import org.jspecify.annotations.NullMarked;

/** Sees each client command, on the request's thread. It must be fast and must not throw. */
@NullMarked
public interface CommandObserver {
    CommandObserver NONE = (_, _, _) -> {};

    void succeeded(String command, String namespace, Fields fields);

    /** Receives the duration of a command that was parsed, whether or not it succeeded. */
    interface Timer {
        void finished(Operation operation, String namespace, Fields fields, long nanos);
    }
}
