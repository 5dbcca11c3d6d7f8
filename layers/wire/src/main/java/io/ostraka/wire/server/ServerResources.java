package io.ostraka.wire.server;

import org.jspecify.annotations.NullMarked;

/** Resources that clients hold between requests, such as cursors. The server expires and closes them. */
@NullMarked
public interface ServerResources {
    /** Called once a second. */
    void closeIdle();

    /** Called at shutdown. */
    void close();
}
