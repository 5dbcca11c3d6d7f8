package io.ostraka.wire.client;

import static io.ostraka.core.error.ErrorCode.NETWORK_TIMEOUT;
import static io.ostraka.core.error.ErrorCode.SHUTDOWN_IN_PROGRESS;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.operation.ClusterTimeSource;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import io.ostraka.core.operation.QueryTime;
import io.ostraka.core.operation.RequestHeader;
import io.ostraka.core.operation.User;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.core.time.Timeouts;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.message.ClusterProtocol;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.LocalServer;
import io.ostraka.wire.transport.ReaderThreads;
import io.ostraka.wire.transport.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonArray;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.Nullable;

/**
 * Sends commands to other processes of the cluster. Any number of requests wait at once on few connections, which are
 * made when they are needed and again when they broke. Safe for many threads; blocks the caller's.
 */
public final class ClusterClient implements AutoCloseable {
    private static final Set<String> READS = Set.of("find", "aggregate", "getMore", "count", "distinct");
    /** The commands that end when they are killed, and never close the server that runs them. */
    private static final Set<String> LOCAL_COMMANDS =
            Set.of("find", "aggregate", "getMore", "count", "distinct", "insert", "update", "delete", "findAndModify");

    /** Fits the header and the times of most requests. */
    private static final int ADDED_BYTES = 512;

    private static final int MAX_INHERITED_COMMENT_BYTES = 4096;

    /** What a client is made of. */
    public record Parts(
            Transport transport, ClusterKey key, ClusterTimeSource time, Clock clock, Ids ids, ClientLimits limits) {}

    /**
     * Connections to one process, or to several.
     *
     * @param inUse those that have requests to answer
     * @param available the others that stand
     * @param created since this process began
     * @param refreshing being made now
     */
    public record Connections(int inUse, int available, long created, int refreshing) {
        public static final Connections NONE = new Connections(0, 0, 0, 0);

        public Connections plus(Connections other) {
            return new Connections(
                    inUse + other.inUse,
                    available + other.available,
                    created + other.created,
                    refreshing + other.refreshing);
        }
    }

    private static final long ADMISSION_RETRY_NANOS = 100_000_000;

    /** Covers the ordinary batch that a shard sends to a router. */
    private static final int UNREJECTED_REPLY_BYTES = 2 << 20;

    /** Fits a socket's send buffer, so an unreachable process cannot delay the sender's other commands. */
    static final int NON_BLOCKING_SEND_BYTES = 8 << 10;

    private final WaitTimes waits;
    private final Parts parts;
    private final Peers peers;
    private final AtomicBoolean closed;
    private final AtomicBoolean forbidsScripts;
    private final String replicaSet;
    private final Optional<BsonValue> replicaSetId;

    public ClusterClient(Parts parts) {
        this.parts = parts;
        ReaderThreads readers = new ReaderThreads(parts.limits().platformReaders());
        waits = new WaitTimes();
        peers = new Peers(address -> new Peer(address, parts, readers, waits), parts.clock());
        closed = new AtomicBoolean();
        forbidsScripts = new AtomicBoolean();
        replicaSet = "";
        replicaSetId = Optional.empty();
    }

    private ClusterClient(ClusterClient shared, String replicaSet, Optional<BsonValue> replicaSetId) {
        parts = shared.parts;
        waits = shared.waits;
        peers = shared.peers;
        closed = shared.closed;
        forbidsScripts = shared.forbidsScripts;
        this.replicaSet = replicaSet;
        this.replicaSetId = replicaSetId;
    }

    /** Returns a client on the same connections, whose requests a member of any other replica set rejects. An earlier restriction stays. */
    public ClusterClient restrictedTo(String name) {
        return replicaSet.isEmpty() ? new ClusterClient(this, name, replicaSetId) : this;
    }

    /** Returns a client on the same connections, for any replica set. */
    public ClusterClient unrestricted() {
        return new ClusterClient(this, "", Optional.empty());
    }

    /** Returns a client on the same connections, whose requests carry {@link ClusterProtocol#REPLICA_SET_ID}. */
    public ClusterClient boundTo(Optional<BsonValue> id) {
        return new ClusterClient(this, replicaSet, id);
    }

    /** Makes members reject the scripts of every later request on these connections, also those of a view that it reads. */
    public void forbidScripts() {
        forbidsScripts.set(true);
    }

    public ClusterKey key() {
        return parts.key();
    }

    public Optional<BsonValue> replicaSetId() {
        return replicaSetId;
    }

    /**
     * Runs a command elsewhere.
     *
     * @param address host and port
     * @param database where it is sent, {@code $db}
     * @param command the body, without {@code $db} and {@code $clusterTime}
     * @param operation whose part this is: it ends the wait when killed or late
     * @return the reply, {@code ok: 1}
     * @throws CommandException what the other process answered; 6 HostUnreachable if it could not be reached or the
     *     connection broke, in which case the command may have run; 89 NetworkTimeout if no answer came in time; what
     *     ended the operation
     */
    public RawDocument run(String address, String database, RawDocument command, Operation operation) {
        return run(address, database, command, Map.of(), operation);
    }

    /** The same, with document sequences. */
    public RawDocument run(
            String address,
            String database,
            RawDocument command,
            Map<String, List<RawDocument>> sequences,
            Operation operation) {
        return checked(exchange(address, database, command, sequences, operation));
    }

    /** The same, answering errors as they came: for callers that look at the reply of a failed command. */
    public RawDocument exchange(
            String address,
            String database,
            RawDocument command,
            Map<String, List<RawDocument>> sequences,
            Operation operation) {
        return exchange(address, database, command, sequences, Optional.empty(), operation);
    }

    /**
     * Sends a command without waiting for the reply. Returns empty, and sends nothing, unless the command is small and an
     * exclusive connection is idle. The caller must close the result.
     */
    public Optional<StartedCommand> start(String address, String database, RawDocument command, Operation operation) {
        if (command.size() > NON_BLOCKING_SEND_BYTES) {
            return Optional.empty();
        }
        operation.checkAlive();
        return sendExclusively(peer(address), body(database, command, Map.of(), operation), Map.of(), operation)
                .map(request -> new StartedCommand(
                        address,
                        request,
                        () -> checked(
                                exchange(address, database, command, Map.of(), Optional.of(request), operation))));
    }

    private RawDocument exchange(
            String address,
            String database,
            RawDocument command,
            Map<String, List<RawDocument>> sequences,
            Optional<ExclusiveRequest> started,
            Operation operation) {
        long start = parts.clock().nanos();
        for (boolean first = true; ; first = false) {
            RawDocument reply = first && started.isPresent()
                    ? started.get().reply()
                    : exchangeOnce(address, database, command, sequences, operation);
            if (receive(reply, operation) || parts.clock().nanos() - start >= Timeouts.ADMISSION.nanos()) {
                charge(address, reply, operation.memory());
                return reply;
            }
            operation.sleep(Duration.ofNanos(ADMISSION_RETRY_NANOS));
        }
    }

    /** Only a large batch can be refused: any other reply may report an effect. */
    private void charge(String address, RawDocument reply, MemoryAccount memory) {
        if (reply.size() > UNREJECTED_REPLY_BYTES && reply.find("cursor") != null) {
            try {
                memory.holdDocument(reply.size());
            } catch (CommandException refused) {
                peer(address).closeCursor(reply);
                throw refused;
            }
        } else if (reply.size() > MemoryAccount.EXEMPT_BYTES) {
            var _ = memory.tryHold(MemoryUse.DOCUMENTS, MemoryAccount.COPIES * reply.size());
        }
    }

    private RawDocument exchangeOnce(
            String address,
            String database,
            RawDocument command,
            Map<String, List<RawDocument>> sequences,
            Operation operation) {
        operation.checkAlive();
        Peer peer = peer(address);
        RawDocument body = body(database, command, sequences, operation);
        LocalServer local = parts.transport().local(address);
        if (local != null && peer.isConnected() && mayCallLocally(body, sequences, operation)) {
            RawDocument reply = callLocally(local, address, body, sequences, operation);
            if (reply != null) {
                return reply;
            }
        }
        Optional<ExclusiveRequest> exclusive = sendExclusively(peer, body, sequences, operation);
        try {
            return exclusive.isPresent()
                    ? exclusive.get().reply()
                    : among(peer, address, body, sequences, operation.deadline(), operation);
        } catch (CommandException failed) {
            // The operation's deadline also limits connecting. It must not look like a retryable network error.
            if (failed.code() == NETWORK_TIMEOUT || wasNotSent(failed)) {
                operation.checkAlive();
            }
            throw failed;
        }
    }

    /**
     * A thread that reads a stalled disk cannot be stopped, so a request with a deadline needs another thread. A large request needs
     * a connection, which admits it by its size. A view of a large message would keep all of that alive on the member.
     */
    private static boolean mayCallLocally(
            RawDocument body, Map<String, List<RawDocument>> sequences, Operation operation) {
        if (!operation.deadline().isNever() || !waitsInKernel() || !LOCAL_COMMANDS.contains(body.firstName())) {
            return false;
        }
        long bytes = body.size();
        for (List<RawDocument> sequence : sequences.values()) {
            for (RawDocument document : sequence) {
                bytes += document.size();
                if (document.array().length > MemoryAccount.EXEMPT_BYTES) {
                    return false;
                }
            }
        }
        return bytes <= MemoryAccount.EXEMPT_BYTES;
    }

    /** Returns null if the server takes no direct call now. */
    private RawDocument callLocally(
            LocalServer local,
            String address,
            RawDocument body,
            Map<String, List<RawDocument>> sequences,
            Operation operation) {
        CompletableFuture<CommandException> killed = new CompletableFuture<>();
        RawDocument reply;
        operation.beginLocalCall(killed);
        try {
            reply = local.call(body, sequences, killed);
        } catch (IOException closed) {
            throw ErrorCode.HOST_UNREACHABLE.because("the call to %s failed: %s", address, closed.getMessage());
        } finally {
            operation.endLocalCall(killed);
        }
        if (reply != null && killed.isDone()) {
            // The caller reports its own kill, as it does when that ends the wait for a remote server.
            try {
                operation.checkNotCanceled();
            } catch (CommandException reason) {
                discard(address, reply);
                throw reason;
            }
        }
        return reply;
    }

    /** Adds to a command what every request between servers carries. */
    private RawDocument body(
            String database, RawDocument command, Map<String, List<RawDocument>> sequences, Operation operation) {
        RawBuilder request = new RawBuilder(command.size() + ADDED_BYTES).elements(command);
        inheritComment(command, operation, request);
        request.put("$db", database);
        header(command, sequences, operation).appendTo(request);
        User user = operation.client().user();
        if (user.digest().isPresent()) {
            request.putArray(User.ROLES_FIELD, user.roles());
        }
        BsonTimestamp time = parts.time().clusterTime();
        if (time.getValue() != 0) {
            request.openDocument("$clusterTime").put("clusterTime", time).close();
        }
        BsonTimestamp config = parts.time().configTime();
        if (config.getValue() != 0 && command.find("$configTime") == null) {
            request.put("$configTime", config);
        }
        Deadline deadline = operation.deadline();
        if (!deadline.isNever() && command.find("maxTimeMS") == null) {
            // Rounds up, so that the deadline has passed when the other server reports a timeout.
            request.put("maxTimeMS", Math.clamp(Math.ceilDiv(deadline.nanosLeft(), 1_000_000), 1, Integer.MAX_VALUE));
        }
        FrameBounds.checkFits("The request to another server", request.size());
        return request.build();
    }

    private RequestHeader header(RawDocument command, Map<String, List<RawDocument>> sequences, Operation operation) {
        OperationStats stats = operation.examined();
        User user = operation.client().user();
        boolean named = user.digest().isPresent();
        QueryTime queryTime = operation.queryTime().orElse(null);
        return new RequestHeader(
                replicaSet.isEmpty() ? null : replicaSet,
                replicaSet.isEmpty() ? null : replicaSetId.orElse(null),
                operation.client().metadata().orElse(null),
                named ? user.name() : null,
                named ? user.database() : null,
                named ? user.createdAt() : 0,
                stats.shapeHash().orElse(null),
                operation.id(),
                command.startsWith("find") ? stats.writeShapeHash().orElse(null) : null,
                stats.tenant().orElse(null),
                queryTime != null && QueryTime.isNamedIn(command, sequences) ? queryTime : null,
                operation.writes().admittedAt().orElse(null),
                operation.writes().id().orElse(null),
                forbidsScripts.get());
    }

    /** Lets {@code $currentOp} find the reads that an operation causes. Some DDL steps give the comment a meaning of their own. */
    private static void inheritComment(RawDocument command, Operation operation, RawBuilder request) {
        BsonValue comment = operation.comment().orElse(null);
        if (comment != null && READS.contains(String.valueOf(command.firstName())) && command.find("comment") == null) {
            RawDocument field = new RawBuilder().put("comment", comment).build();
            if (field.size() <= MAX_INHERITED_COMMENT_BYTES) {
                request.elements(field);
            }
        }
    }

    /**
     * Whether this thread may. A virtual one waits by way of the scheduler in any case, and a pool has to be told when one of its
     * few workers waits, or the task that would wake it is never begun.
     */
    private static boolean waitsInKernel() {
        return !Thread.currentThread().isVirtual() && !ForkJoinTask.inForkJoinPool();
    }

    private Optional<ExclusiveRequest> sendExclusively(
            Peer peer, RawDocument body, Map<String, List<RawDocument>> sequences, Operation operation) {
        Optional<ExclusiveConnection> idle = waitsInKernel() ? peer.takeExclusive() : Optional.empty();
        if (idle.isEmpty()) {
            return Optional.empty();
        }
        ExclusiveRequest request = new ExclusiveRequest(peer, idle.get(), operation.deadline(), operation);
        request.send(body, sequences);
        return Optional.of(request);
    }

    private RawDocument among(
            Peer peer,
            String address,
            RawDocument body,
            Map<String, List<RawDocument>> sequences,
            Deadline deadline,
            Operation operation) {
        PeerConnection.Sent sent = peer.send(body, sequences, deadline);
        try {
            long silence = parts.limits().silence().toNanos();
            while (!operation.waitFor(sent.answer(), Math.min(silence, deadline.nanosLeft()))
                    && !deadline.hasPassed()) {
                peer.askForSignOfLife();
            }
            return operation.await(
                    sent.answer(),
                    deadline.nanosLeft(),
                    () -> NETWORK_TIMEOUT.because("%s did not reply in time", address));
        } catch (CommandException ended) {
            // The reply can arrive between the end of the wait and the cancellation.
            var _ = sent.answer().thenAccept(peer::closeCursor);
            throw ended;
        } finally {
            // Killed or late here is killed there: nobody else would ever stop it.
            sent.cancel();
        }
    }

    /** Starts to connect to a process, and returns that attempt. Returns null if there is a connection. */
    public @Nullable CompletableFuture<?> connectIfNeeded(String address) {
        Peer peer = peer(address);
        return peer.isConnected() ? null : peer.connect();
    }

    /** Opens a connection for pipelined requests. The caller closes it. */
    public OrderedConnection connectOrdered(String address) {
        return new OrderedConnection(peer(address).connectOrdered());
    }

    /** Closes the cursor of a reply that will not be used. */
    public void discard(String address, RawDocument reply) {
        peer(address).closeCursor(reply);
    }

    /** The reply, or its error as an exception. */
    public static RawDocument checked(RawDocument reply) {
        if (isOk(reply)) {
            return reply;
        }
        throw CommandException.fromReply(reply.toBson());
    }

    static boolean isOk(RawDocument reply) {
        RawCursor ok = reply.find("ok");
        return ok != null && ok.isNumber() && ok.value().asNumber().doubleValue() == 1;
    }

    /** Whether a request that ended so was never sent, as no connection could be made: it has certainly not run. */
    public static boolean wasNotSent(CommandException failed) {
        return failed.code() == ErrorCode.HOST_UNREACHABLE
                && failed.getMessage().startsWith(PeerConnection.NOT_CONNECTED);
    }

    /** Whether a request that ended so found no process at all: not a slow one, and not one that cannot be reached. */
    public static boolean wasRefused(CommandException failed) {
        return wasNotSent(failed) && failed.getMessage().endsWith(PeerConnection.NOBODY_LISTENS);
    }

    /** Takes the times and the effects from a reply, and returns whether the other server has admitted the request. */
    private boolean receive(RawDocument reply, Operation operation) {
        RawDocument gossip = RawDocument.EMPTY;
        BsonTimestamp applied = null;
        boolean admitted = true;
        for (RawCursor field = reply.cursor(); field.next(); ) {
            if (field.nameEquals("$clusterTime") && field.isDocument()) {
                gossip = field.document();
            } else if (field.nameEquals("operationTime") && field.value() instanceof BsonTimestamp time) {
                applied = time;
            } else if (field.nameEquals(ClusterProtocol.NOT_ADMITTED)) {
                admitted = false;
            }
        }
        if (applied != null) {
            BsonTimestamp written = gossip.get(ClusterProtocol.WRITE_TIME) instanceof BsonTimestamp own ? own : applied;
            parts.time().answered(applied, written, operation);
        }
        if (gossip.get(ClusterProtocol.EFFECTS) instanceof BsonArray effects) {
            operation.writes().effects().addAll(effects);
        }
        if (gossip.get("clusterTime") instanceof BsonTimestamp time) {
            parts.time().heard(time, true);
        }
        return admitted;
    }

    private Peer peer(String address) {
        if (closed.get()) {
            throw SHUTDOWN_IN_PROGRESS.because("this process is shutting down");
        }
        return peers.get(address);
    }

    /** Connections by address. */
    public Map<String, Connections> connections() {
        Map<String, Connections> all = new java.util.TreeMap<>();
        peers.forEach((address, peer) -> all.put(address, peer.connections()));
        return all;
    }

    /** Closes the connections to some addresses; requests that wait end with 6 HostUnreachable. New ones are made when needed. */
    public void drop(Collection<String> addresses) {
        addresses.forEach(peers::close);
    }

    /** How long requests have waited for one. */
    public WaitTimes waitTimes() {
        return waits;
    }

    /** Closes all connections; requests that wait end with 6 HostUnreachable. */
    @Override
    public void close() {
        closed.set(true);
        peers.forEach((_, peer) -> peer.close());
    }
}
