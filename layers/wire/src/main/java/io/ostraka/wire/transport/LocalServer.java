package io.ostraka.wire.transport;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A server in this process, which runs a request of the cluster on the caller's thread. Thread-safe. */
@NullMarked
public interface LocalServer {
    /**
     * Runs a request as if it had arrived on a connection, and returns its reply. Returns null, and runs nothing, if the caller
     * must use a connection instead.
     *
     * @param killed ends the request when it is completed
     * @throws IOException where the server would have closed the connection without a reply
     */
    @Nullable
    RawDocument call(
            RawDocument body, Map<String, List<RawDocument>> sequences, CompletableFuture<CommandException> killed)
            throws IOException;
}
