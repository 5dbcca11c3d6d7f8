package io.ostraka.wire.server;

import static io.ostraka.core.error.ErrorCode.INTERRUPTED_AT_SHUTDOWN;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.FileDescriptors;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.memory.RestartingLoop;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.core.time.Waiting;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.transport.Acceptor;
import io.ostraka.wire.transport.Link;
import io.ostraka.wire.transport.LocalServer;
import io.ostraka.wire.transport.ReaderThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts connections and serves them, one virtual thread each. Owns every thread it starts and every link it
 * accepted; after {@link #close} none is left.
 */
public final class WireServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("NETWORK");

    /** What a server is made of. The operations are those its handler runs, so that closing can end them. */
    public record Parts(
            RequestHandler handler,
            Operations operations,
            ServerResources cursors,
            Optional<ClusterKey> clusterKey,
            Clock clock,
            Ids ids,
            ServerLimits limits,
            SpillSpace spill) {}

    /** How long requests that were ended by the end of the server may take to say so. */
    private static final long ANSWERED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long LOOK_AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private static final int VITAL_THREADS = 8;

    private volatile Optional<RawDocument> router = Optional.empty();
    private volatile Optional<LocalCalls> localCalls = Optional.empty();

    private final Parts parts;
    private final NetworkCounters counters;
    private final ConnectionSlots slots;
    private final FileDescriptors.Connections descriptors;
    private final ProvisionalConnections provisional = new ProvisionalConnections();
    private final Map<Long, ServerConnection> connections = new ConcurrentHashMap<>();
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final ReaderThreads readers;
    private final ExecutorService vitalRequests = new ThreadPoolExecutor(
            0,
            VITAL_THREADS,
            1,
            TimeUnit.MINUTES,
            new SynchronousQueue<>(),
            Thread.ofPlatform().daemon().name("replication-request-", 0).factory(),
            (work, _) -> start("req", work));
    private final List<Acceptor> acceptors = new ArrayList<>();
    private final CompletableFuture<Void> closing = new CompletableFuture<>();

    public WireServer(Parts parts) {
        this.parts = parts;
        this.counters = new NetworkCounters(parts.limits().maxConnections());
        this.slots = new ConnectionSlots(parts.limits().maxConnections());
        this.readers = new ReaderThreads(parts.limits().platformConnections());
        this.descriptors = new FileDescriptors.Connections(slots::size, this::closeForStores);
        FileDescriptors.PROCESS.addServer(descriptors);
        startVital("reaper", this::reap);
    }

    /** Serves what arrives at an acceptor, from now on. The server closes it. */
    public void serve(Acceptor acceptor) {
        serve(acceptor, Optional.empty());
    }

    synchronized void serve(Acceptor acceptor, Optional<LoadBalancedConnections> balanced) {
        if (isClosing()) {
            acceptor.close();
            return;
        }
        acceptors.add(acceptor);
        startVital("listener", () -> listen(acceptor, balanced));
    }

    /** Starts to take requests from other servers of this process without a connection. Call it once. */
    public LocalServer serveLocally() {
        LocalCalls calls = new LocalCalls(parts.handler(), counters);
        localCalls = Optional.of(calls);
        return calls;
    }

    public NetworkCounters counters() {
        return counters;
    }

    /** Returns {@code serverStatus.connections}. */
    public BsonDocument connectionStatus() {
        long loadBalanced = clients().stream()
                .filter(client -> client.connection().isLoadBalanced())
                .count();
        return counters.connections().append("loadBalanced", new BsonInt64(loadBalanced));
    }

    /** The clients connected now. */
    public Collection<Client> clients() {
        return connections.values().stream().map(ServerConnection::client).toList();
    }

    Collection<ServerConnection> connections() {
        return connections.values();
    }

    RequestHandler handler() {
        return parts.handler();
    }

    boolean requiresAuthentication() {
        return parts.clusterKey().isPresent() && parts.clusterKey().get().isEnforced();
    }

    SpillSpace spill() {
        return parts.spill();
    }

    Clock clock() {
        return parts.clock();
    }

    long nanos() {
        return parts.clock().nanos();
    }

    /** Makes each client's metadata name this router, by its {@code host} and {@code version}. */
    public void describeRouter(RawDocument description) {
        router = Optional.of(description);
    }

    Optional<RawDocument> router() {
        return router;
    }

    private boolean isClosing() {
        return closing.isDone();
    }

    /** Starts a virtual thread that {@link #close} waits for. */
    void start(String name, Runnable work) {
        Thread thread = Thread.ofVirtual().name(name).unstarted(watched(name, work));
        threads.add(thread);
        thread.start();
    }

    /** Runs a request. A vital one gets a platform thread, so that blocked carrier threads cause no election. */
    void startRequest(String name, boolean vital, Runnable work) {
        if (vital && parts.limits().platformConnections() > 0) {
            vitalRequests.execute(watched(name, work));
        } else {
            start(name, work);
        }
    }

    /** Starts a loop that must run for as long as the server does. It restarts after a failure. */
    private void startVital(String name, Runnable loop) {
        new ReaderThreads(Math.min(1, parts.limits().platformConnections()))
                .start(
                        name,
                        watched(name, new RestartingLoop(parts.clock(), () -> repeatAfterFailure(name, loop))),
                        threads);
    }

    private void repeatAfterFailure(String name, Runnable loop) {
        while (!isClosing()) {
            try {
                loop.run();
                return;
            } catch (RuntimeException | Error e) {
                LogEvent.log(LOG.atError(), 20_000_080, "Thread {name} failed and will restart", name, e);
                pause();
            }
        }
    }

    private Runnable watched(String name, Runnable work) {
        return () -> {
            try {
                work.run();
            } catch (RuntimeException | Error bug) {
                LogEvent.log(LOG.atError(), 20_000_079, "Thread {name} ended unexpectedly", name, bug);
            } finally {
                threads.remove(Thread.currentThread());
            }
        };
    }

    private void listen(Acceptor acceptor, Optional<LoadBalancedConnections> balanced) {
        while (!isClosing()) {
            try {
                admit(acceptor.accept(), balanced);
            } catch (IOException failed) {
                if (acceptor.isClosed() || isClosing()) {
                    return;
                }
                LogEvent.log(LOG.atWarn(), 20_000_078, "Accepting a connection failed; trying again", failed);
                pause(); // the usual cause is that no file handle is left, and asking at once asks in vain
            }
        }
    }

    private void pause() {
        try {
            if (parts.clock().await(closing, TimeUnit.MILLISECONDS.toNanos(100))) {
                LOG.debug("closing");
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void admit(Link link, Optional<LoadBalancedConnections> balanced) {
        slots.updateLimit();
        if (requiresAuthentication() && slots.needsEviction()) {
            slots.evict(nanos()).forEach(this::closeEvicted);
        }
        boolean full = slots.isFull();
        if (isClosing() || (full && (parts.clusterKey().isEmpty() || !FileDescriptors.PROCESS.hasRoomForCluster()))) {
            reject(link);
            return;
        }
        long number = counters.open();
        Optional<ClusterHandshake> handshake = parts.clusterKey().map(key -> new ClusterHandshake(key, parts.ids()));
        ServerConnection connection = new ServerConnection(
                this, link, number, handshake, parts.limits().perClusterConnection(), full, balanced);
        if (full) {
            provisional.add(connection, nanos()).ifPresent(this::rejectIfProvisional);
        } else {
            slots.take(connection);
        }
        connections.put(number, connection);
        log(22943, "Connection accepted", connection);
        String name = "conn" + number;
        Runnable serving = watched(name, () -> {
            try {
                connection.serve();
            } finally {
                rejectIfProvisional(connection);
                slots.release(connection);
                connections.remove(number);
                counters.closed();
                endOperations(connection);
                log(22944, "Connection ended", connection);
            }
        });
        readers.start(name, serving, threads);
        if (isClosing()) {
            link.close();
        }
    }

    /** Gives a slot to a provisional connection that has completed the cluster handshake, even above the limit. */
    void admitFromCluster(ServerConnection connection) {
        if (provisional.remove(connection)) {
            slots.take(connection);
        }
    }

    void rejectIfProvisional(ServerConnection connection) {
        if (provisional.remove(connection)) {
            reject(connection.link());
        }
    }

    private void closeEvicted(ServerConnection evicted) {
        log(20_000_253, "Closing an unauthenticated connection because there are too many", evicted);
        evicted.link().close();
        endOperations(evicted);
    }

    private int closeForStores(FileDescriptors.ConnectionKind kind, int count) {
        List<ServerConnection> evicted = slots.evictNewest(kind, count);
        if (!evicted.isEmpty()) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_970,
                    "Closing {count} connections because the store needs their file descriptors. Raise the open file limit",
                    evicted.size());
        }
        for (ServerConnection connection : evicted) {
            connection.link().close();
            endOperations(connection);
        }
        return evicted.size();
    }

    private void reject(Link link) {
        counters.reject();
        link.close();
        LOG.atInfo()
                .addKeyValue("id", 22942)
                .addKeyValue("remote", link.remote())
                .log("Connection refused because there are too many open connections");
    }

    private void log(int id, String what, ServerConnection connection) {
        LOG.atInfo()
                .addKeyValue("id", id)
                .addKeyValue("remote", connection.client().remote())
                .addKeyValue("connectionId", connection.client().connectionId())
                .addKeyValue("connectionCount", counters.current())
                .log(what);
    }

    /** Requests of a client or a process that has gone have nobody to answer to; what they have done stands. */
    private void endOperations(ServerConnection connection) {
        for (Operation operation : parts.operations().all()) {
            if (operation.client().connectionId() == connection.client().connectionId()
                    && !operation.outlivesClient()) {
                operation.kill(io.ostraka.core.error.ErrorCode.CLIENT_DISCONNECT.because(
                        "The client of the operation disconnected"));
            }
        }
    }

    /** Once a second: cursors nobody uses, clients that do not take their answers or end their requests, and requests whose client has gone. */
    private void reap() {
        try {
            while (!parts.clock().await(closing, Waiting.untilNextRound(parts.clock(), TimeUnit.SECONDS.toNanos(1)))) {
                parts.cursors().closeIdle();

                long now = parts.clock().nanos();
                provisional.timedOut(now).forEach(this::rejectIfProvisional);
                FileDescriptors.PROCESS.reclaimForStores();
                if (requiresAuthentication()) {
                    slots.evictForFileDescriptors(now).forEach(this::closeEvicted);
                }
                for (ServerConnection connection : connections.values()) {
                    Link link = connection.link();
                    endIfSlow(
                            link,
                            connection.transfer().stalledNanos(link.sendingSinceNanos(), now),
                            parts.limits().sends(),
                            "the client is not reading its replies");
                    endIfSlow(
                            link,
                            connection.transfer().stalledNanos(link.receivingSinceNanos(), now),
                            parts.limits().receives(),
                            "timed out waiting for the rest of a message");
                    if (connection.timedOutUnauthenticated()) {
                        log(20_000_251, "Closing a connection that timed out before authentication", connection);
                        link.close();
                    }
                    if (connection.stallsOthers()) {
                        LogEvent.log(
                                LOG.atWarn(),
                                20_000_077,
                                "Closing the stalled connection from {remote}: other requests wait for its memory",
                                link.remote());
                        link.close();
                    }
                    if (connection.runsInVain(parts.limits().abandoned().toNanos())) {
                        endOperations(connection);
                    }
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static void endIfSlow(Link link, long stalledNanos, Duration within, String why) {
        if (stalledNanos > within.toNanos()) {
            LogEvent.log(
                    LOG.atInfo(), 20_000_076, "Closing the connection from {remote}: {reason}", link.remote(), why);
            link.close();
        }
    }

    /** Stops accepting, ends what runs (11600), closes all connections once that is answered, and waits for the threads. */
    @Override
    public void close() {
        synchronized (this) {
            boolean unused = closing.complete(null);
            acceptors.forEach(Acceptor::close);
        }
        FileDescriptors.PROCESS.removeServer(descriptors);
        localCalls.ifPresent(LocalCalls::close);
        endRequests();
        connections.values().forEach(connection -> connection.link().close());
        parts.cursors().close();
        vitalRequests.shutdown();
        long deadline = parts.clock().nanos() + parts.limits().closes().toNanos();
        for (Thread thread : threads.stream()
                .sorted(Comparator.comparingLong(Thread::threadId))
                .toList()) {
            join(thread, deadline);
        }
        while (runningLocalCalls() > 0 && parts.clock().nanos() - deadline < 0) {
            parts.clock().pause(LOOK_AGAIN_NANOS);
        }
        int stuck = threads.size() + runningLocalCalls();
        if (stuck > 0) {
            LogEvent.log(LOG.atWarn(), 20_000_075, "{count} requests did not end when the server closed", stuck);
            threads.forEach(Thread::interrupt);
        }
    }

    private int runningLocalCalls() {
        return localCalls.map(LocalCalls::running).orElse(0);
    }

    /**
     * Ends what runs, and lets clients hear it: told that this server stops they try again elsewhere, while a broken connection
     * leaves some of them with an error.
     */
    private void endRequests() {
        boolean ownRequest = threads.contains(Thread.currentThread()); // it ends after this
        long end = parts.clock().nanos() + ANSWERED_NANOS;
        while (true) {
            parts.operations()
                    .all()
                    .forEach(operation -> operation.kill(INTERRUPTED_AT_SHUTDOWN.because("interrupted at shutdown")));
            boolean answered = connections.values().stream().noneMatch(ServerConnection::isAnswering);
            if (answered || ownRequest || parts.clock().nanos() - end >= 0) {
                return;
            }
            parts.clock().pause(LOOK_AGAIN_NANOS);
        }
    }

    private void join(Thread thread, long deadline) {
        if (thread == Thread.currentThread()) {
            return; // a shutdown command closes the server it runs on
        }
        while (thread.getState() == Thread.State.NEW && threads.contains(thread)) {
            Thread.onSpinWait(); // it was put there and starts in this moment
        }
        if (thread.getState() == Thread.State.NEW) {
            return; // the system gave no thread for it
        }
        try {
            long millis = Math.max(1, (deadline - parts.clock().nanos()) / 1_000_000);
            if (!thread.join(Duration.ofMillis(millis))) {
                LOG.debug("thread {} still runs", thread.getName());
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
