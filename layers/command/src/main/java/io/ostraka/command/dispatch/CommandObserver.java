package io.ostraka.command.dispatch;

import org.jspecify.annotations.NullMarked;

/** Sees each client command that succeeded, on the request's thread. It must be fast and must not throw. */
@NullMarked
public interface CommandObserver {
    CommandObserver NONE = (_, _, _) -> {};

    void succeeded(String command, String namespace, Fields fields);
}
