package io.ostraka.wire.server;

import static io.ostraka.core.error.ErrorCode.INTERRUPTED_AT_SHUTDOWN;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.User;
import io.ostraka.core.task.ThreadOwner;
import io.ostraka.core.thread.RequestLocal;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.transport.LocalServer;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs the requests that other servers of this process make on their own threads; see decision 139. Thread-safe. */
@NullMarked
@SuppressWarnings("UndefinedEquals") // Kill signals are compared by identity.
final class LocalCalls implements LocalServer {
    /** The most threads of a router that a stalled disk can block beyond a kill. This is far below a collection's share of the router. */
    static final int MAX_CALLS = 32;

    private final RequestHandler handler;
    private final NetworkCounters counters;
    private final Client client;
    private final @Nullable ThreadOwner owner = ThreadOwner.current().orElse(null);

    /** The kill signals of the running calls. */
    private final Set<CompletableFuture<CommandException>> running = new HashSet<>();

    private boolean closed;

    /** Must be created on a thread of the server's own {@link ThreadOwner}. */
    LocalCalls(RequestHandler handler, NetworkCounters counters) {
        this.handler = handler;
        this.counters = counters;
        client = new Client(counters.nextNumber(), "local", Optional.empty(), User.CLUSTER, true);
    }

    @Override
    public @Nullable RawDocument call(
            RawDocument body, Map<String, List<RawDocument>> sequences, CompletableFuture<CommandException> killed)
            throws IOException {
        if (!enter(killed)) {
            return null;
        }
        // The request must not see the caller's memory account, permit, cancellation check or sandbox.
        RequestLocal.Values callerValues = RequestLocal.suspend();
        ThreadOwner caller = ThreadOwner.swap(owner);
        counters.begin();
        try (MemoryAccount memory = new MemoryAccount(MemoryPool.HEAP, Ceiling.CLUSTER_MESSAGE)) {
            memory.bind();
            counters.received(0);
            return handler.run(new Message(0, 0, 0, body, sequences), client, killed)
                    .whole();
        } finally {
            counters.end();
            var _ = ThreadOwner.swap(caller);
            callerValues.resume();
            leave(killed);
        }
    }

    /** A call that outlives its kill may be waiting for a stalled disk, and the next one would wait too. */
    private synchronized boolean enter(CompletableFuture<CommandException> killed) {
        if (closed || running.size() >= MAX_CALLS) {
            return false;
        }
        for (CompletableFuture<CommandException> other : running) {
            if (other.isDone()) {
                return false;
            }
        }
        return running.add(killed);
    }

    private synchronized void leave(CompletableFuture<CommandException> killed) {
        running.remove(killed);
    }

    synchronized int running() {
        return running.size();
    }

    /** Refuses further calls, and interrupts the running ones. */
    void close() {
        List<CompletableFuture<CommandException>> interrupted;
        synchronized (this) {
            closed = true;
            interrupted = List.copyOf(running);
        }
        for (CompletableFuture<CommandException> killed : interrupted) {
            killed.complete(INTERRUPTED_AT_SHUTDOWN.because("interrupted at shutdown"));
        }
    }
}
