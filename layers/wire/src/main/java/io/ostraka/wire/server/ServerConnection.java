package io.ostraka.wire.server;

import static io.ostraka.core.error.ErrorCode.INTERRUPTED;
import static io.ostraka.core.error.ErrorCode.RESOURCE_EXHAUSTED;
import static io.ostraka.core.error.ErrorCode.UNSUPPORTED_OP_QUERY_COMMAND;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Connection;
import io.ostraka.core.operation.User;
import io.ostraka.wire.message.ClusterProtocol;
import io.ostraka.wire.message.Compressor;
import io.ostraka.wire.message.FrameEncoder;
import io.ostraka.wire.message.Incoming;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.message.Reply;
import io.ostraka.wire.transport.FrameException;
import io.ostraka.wire.transport.Link;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.bson.BsonBinary;
import org.bson.BsonType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One accepted connection. A client's requests run one after the other on the connection's own thread; once the other end has
 * proved to be of the cluster, each request gets a thread of its own, unless it said that they come one by one.
 */
final class ServerConnection {
    private static final int UNSPILLED_REPLY_BYTES = 256 << 10;

    private static final Logger LOG = LoggerFactory.getLogger("NETWORK");
    /** Smaller answers do not get smaller. */
    private static final int COMPRESSED_FROM = 256;

    /** Copying a larger reply costs more than two extra writes. */
    private static final int UNCOPIED_FROM = 256 << 10;

    /** The commands besides {@code hello} that MongoDB accepts in OP_QUERY. Older drivers log in with it. */
    private static final Set<String> LEGACY_COMMANDS =
            Set.of("buildInfo", "buildinfo", "saslStart", "saslContinue", "authenticate", "_isSelf");

    private static final int PROGRESS_BYTES = 128 << 10;

    /** While others wait for a message's memory, only about 4.5 Mbit/s counts as progress. */
    private static final int CONTENDED_PROGRESS_BYTES = 8 << 20;

    private final TransferWatch transfer;
    private final TransferWatch contendedTransfer;
    private final WireServer server;
    private final Link link;
    private final NetworkCounters counters;
    private final Optional<ClusterHandshake> handshake;
    private final ReentrantLock sending = new ReentrantLock();
    private final AtomicInteger requestIds = new AtomicInteger();
    private final Semaphore atOnce;
    private final UnauthenticatedLimits limits;
    /** The kill marks of requests of a process of the cluster, by request id. */
    private final Map<Integer, CompletableFuture<CommandException>> running = new ConcurrentHashMap<>();

    /** Whether the server was full when it accepted this connection. */
    private final boolean clusterOnly;

    private final Optional<LoadBalancedConnections> balanced;

    private volatile Client client;

    /** The next {@code getMore} of an exhaust cursor. It runs as a new request, with its own memory account. */
    private Optional<Incoming> repeated = Optional.empty();

    /** The request owned by the reading thread, or null. */
    private volatile IncomingRequest current;

    /** Since when a request is running on the thread that reads; 0 when none is. */
    private volatile long runningSince;

    ServerConnection(
            WireServer server,
            Link link,
            long number,
            Optional<ClusterHandshake> handshake,
            int requestsAtOnce,
            boolean clusterOnly,
            Optional<LoadBalancedConnections> balanced) {
        this.balanced = balanced;
        this.clusterOnly = clusterOnly;
        this.server = server;
        this.link = link;
        transfer = new TransferWatch(link::progress, PROGRESS_BYTES, server.nanos());
        contendedTransfer = new TransferWatch(link::progress, CONTENDED_PROGRESS_BYTES, server.nanos());
        this.counters = server.counters();
        this.handshake = handshake;
        this.limits = new UnauthenticatedLimits(server.requiresAuthentication(), server.clock());
        this.atOnce = new Semaphore(requestsAtOnce);
        client = new Client(
                number,
                link.remote(),
                Optional.empty(),
                User.NOBODY,
                false,
                new Connection(link.remoteAddress(), link.localAddress()));
    }

    Client client() {
        return client;
    }

    TransferWatch transfer() {
        return transfer;
    }

    Link link() {
        return link;
    }

    /** Whether a request runs on the thread that reads, or is being answered. */
    boolean isAnswering() {
        return runningSince != 0;
    }

    /** Whether such a request has run for so long, and its answer would reach nobody. */
    boolean runsInVain(long nanos) {
        long since = runningSince;
        return since != 0 && server.nanos() - since > nanos && link.isAbandoned();
    }

    /** Whether the server requires authentication and this connection has none. */
    boolean lacksAuthentication() {
        return limits.applyTo(client);
    }

    long lastUnauthenticatedActivity() {
        return limits.lastActivity();
    }

    boolean timedOutUnauthenticated() {
        return limits.hasTimedOut(link, client);
    }

    /** Serves until either end closes. */
    void serve() {
        try {
            if (balanced.isPresent()) {
                client.connection().markProxied();
                link.readProxyHeader()
                        .ifPresent(source -> LogEvent.log(
                                LOG.atInfo(),
                                20_006_984,
                                "The connection from {remote} is proxied for {sourceClient}",
                                link.remote(),
                                source));
            }
            limits.negotiate(link).ifPresent(client.connection()::setCertificateSubject);
            client.connection().setServerName(link.serverName());
            boolean open = true;
            while (open) {
                open = serveNext();
            }
        } catch (FrameException bad) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_074,
                    "Closing the connection from {remote}: {reason}",
                    link.remote(),
                    bad.getMessage());
        } catch (IOException ended) {
            LOG.debug("the connection from {} ended", link.remote(), ended);
        } finally {
            link.close();
            balanced.ifPresent(port -> port.closed(client.connection()));
        }
    }

    /** A separate method, so that an idle connection holds no reference to its previous request. */
    private boolean serveNext() throws IOException {
        current = new IncomingRequest(
                server,
                client.ofCluster()
                        ? IncomingRequest.Sender.CLUSTER
                        : lacksAuthentication()
                                ? IncomingRequest.Sender.UNAUTHENTICATED
                                : IncomingRequest.Sender.CLIENT,
                client.ofCluster() && !handshake.get().exclusive());
        try {
            Optional<Incoming> incoming = repeated.isPresent() ? repeated : limits.read(current, link, client);
            repeated = Optional.empty();
            current.memory().bind();
            return incoming.isPresent() && take(incoming.get());
        } finally {
            MemoryAccount.unbind();
            if (current != null) {
                current.close();
                current = null;
            }
        }
    }

    /** Whether this connection holds memory that others wait for, and is not sending or not reading. */
    boolean stallsOthers() {
        IncomingRequest request = current;
        long sendingSince = link.sendingSinceNanos();
        return request != null && request.stallsOthers(contendedTransfer, sendingSince);
    }

    /** @return whether the connection goes on */
    private boolean take(Incoming incoming) throws IOException {
        if (incoming instanceof Incoming.Msg msg
                && handshake.isPresent()
                && msg.message().body().size() <= MemoryAccount.EXEMPT_BYTES
                && ClusterHandshake.concerns(msg.message().body())) {
            return shakeHands(msg);
        }
        if (clusterOnly && !client.ofCluster()) {
            server.rejectIfProvisional(this);
            return false;
        }
        switch (incoming) {
            case Incoming.Wrong wrong -> {
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_073,
                        "Bad message from {remote}: {reason}",
                        link.remote(),
                        wrong.error().getMessage());
                refuse(wrong);
                return !wrong.fatal();
            }
            case Incoming.LegacyCommand legacy -> {
                answerLegacy(legacy);
                return true;
            }
            case Incoming.Msg msg -> {
                if (client.ofCluster()) {
                    if (msg.message().body().startsWith(ClusterProtocol.CANCEL)) {
                        cancel(msg.message().body());
                    } else if (handshake.get().exclusive()) {
                        answerAlone(msg);
                    } else {
                        aside(msg);
                    }
                } else {
                    answerClient(msg);
                }
                return true;
            }
        }
    }

    private void answerClient(Incoming.Msg msg) throws IOException {
        Optional<Message> next = Optional.of(msg.message());
        int answers = msg.message().requestId();
        while (next.isPresent()) {
            Message asked = next.get();
            runningSince = server.nanos() | 1; // 0 means that nothing runs
            Reply reply = run(asked, new CompletableFuture<>());
            next = StreamedHello.next(asked, reply);
            if (!asked.has(Message.MORE_TO_COME)) {
                int id = nextId();
                if (ExhaustCursor.continues(asked, reply)) {
                    repeated = Optional.of(new Incoming.Msg(
                            new Message(id, 0, asked.flags(), asked.body(), asked.sequences()), msg.compressor()));
                }
                int flags = next.isPresent() || repeated.isPresent() ? Message.MORE_TO_COME : 0;
                try {
                    if (hasRoomFor(reply)) {
                        send(id, answers, flags, reply, msg.compressor());
                    } else {
                        try (SpilledFrame spilled = new SpilledFrame(
                                FrameEncoder.encodeInParts(id, answers, flags, reply), server.spill())) {
                            int size = reply.size();
                            reply = null; // It must not stay on the heap while it is sent.
                            spilled.sendTo(link);
                            counters.sent(size);
                        }
                    }
                } catch (IOException disconnected) {
                    if (repeated.isPresent()) {
                        var _ = run(ExhaustCursor.kill(asked), new CompletableFuture<>());
                    }
                    throw disconnected;
                }
                answers = id; // each further one answers the one before
            }
        }
        runningSince = 0;
    }

    /**
     * A slow client holds its reply for minutes. A router cannot know the size of a shard's reply in advance, nor fail a write
     * that has taken effect, so one that does not fit is spilled. The charge for a document covers the reply built from it.
     */
    private boolean hasRoomFor(Reply reply) {
        MemoryAccount memory = MemoryAccount.current();
        return reply.size() <= UNSPILLED_REPLY_BYTES
                || memory.held(MemoryUse.DOCUMENTS) >= reply.size()
                || reply.said().find("cursor") != null
                || memory.tryHoldReply(reply.said().size())
                || !server.spill().isThere();
    }

    private void refuse(Incoming.Wrong wrong) throws IOException {
        RawDocument error = RawDocument.of(wrong.error().toReply());
        send(
                wrong.legacy()
                        ? FrameEncoder.legacyReply(nextId(), wrong.requestId(), error)
                        : FrameEncoder.encode(reply(wrong.requestId(), error)));
    }

    private void answerLegacy(Incoming.LegacyCommand legacy) throws IOException {
        runningSince = server.nanos() | 1;
        String name = legacy.message().body().firstName();
        RawDocument reply;
        if (name != null && (StreamedHello.NAMES.contains(name) || LEGACY_COMMANDS.contains(name))) {
            reply = run(legacy.message(), new CompletableFuture<>()).whole();
        } else {
            reply = RawDocument.of(UNSUPPORTED_OP_QUERY_COMMAND
                    .because(
                            "Unsupported OP_QUERY command: %s. The client driver may require an upgrade.",
                            name == null ? "query" : name)
                    .toReply());
        }
        send(FrameEncoder.legacyReply(nextId(), legacy.requestId(), reply));
        runningSince = 0;
    }

    private boolean shakeHands(Incoming.Msg msg) throws IOException {
        ClusterHandshake hands = handshake.orElseThrow();
        try {
            RawDocument answer = hands.answer(
                    msg.message().body(), client.connection().certificateSubject(), link::certificateNamesPeer);
            if (hands.proven()) {
                client = new Client(
                        client.connectionId(),
                        client.remote(),
                        Optional.empty(),
                        User.CLUSTER,
                        true,
                        client.connection());
                server.admitFromCluster(this);
            }
            send(FrameEncoder.encode(reply(msg.requestId(), answer)));
            return true;
        } catch (CommandException refused) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_072,
                    "Cluster authentication of {remote} failed: {reason}",
                    link.remote(),
                    refused.getMessage());
            send(FrameEncoder.encode(reply(msg.requestId(), RawDocument.of(refused.toReply()))));
            return false;
        }
    }

    /** Answers a request of an exclusive connection, on the thread that read it. */
    private void answerAlone(Incoming.Msg msg) throws IOException {
        CompletableFuture<CommandException> killed = new CompletableFuture<>();
        running.put(msg.requestId(), killed);
        runningSince = server.nanos() | 1;
        try {
            answer(msg, killed);
        } finally {
            runningSince = 0;
            running.remove(msg.requestId(), killed);
        }
    }

    /** Runs a request beside the others of this connection. */
    private void aside(Incoming.Msg msg) throws IOException {
        if (!atOnce.tryAcquire()) {
            send(FrameEncoder.encode(reply(
                    msg.requestId(),
                    RawDocument.of(RESOURCE_EXHAUSTED
                            .because("too many requests are running on this connection")
                            .toReply()))));
            return;
        }
        CompletableFuture<CommandException> killed = new CompletableFuture<>();
        // Before the thread begins: what cancels a request may be the next frame.
        running.put(msg.requestId(), killed);
        IncomingRequest request = current;
        current = null;
        String name = msg.message().body().firstName();
        boolean vital = ClusterProtocol.RAFT.equals(name) || "ping".equals(name);
        server.startRequest("req" + client.connectionId(), vital, () -> {
            try (request) {
                request.memory().bind();
                answer(msg, killed);
            } catch (IOException ended) {
                link.close(); // the other requests' answers cannot be sent either
            } catch (RuntimeException | Error bug) {
                link.close(); // whoever asked would wait for an answer that never comes
                throw bug;
            } finally {
                MemoryAccount.unbind();
                running.remove(msg.requestId(), killed);
                atOnce.release();
            }
        });
    }

    private void cancel(RawDocument body) {
        RawCursor id = body.find(ClusterProtocol.CANCEL);
        if (id.type() != BsonType.INT32) {
            return;
        }
        if (body.get(ClusterProtocol.EXCLUSIVE) instanceof BsonBinary nonce) {
            server.connections().stream()
                    .filter(each -> each.isExclusive(nonce.getData()))
                    .forEach(each -> each.cancel(id.int32()));
        } else {
            cancel(id.int32());
        }
    }

    private boolean isExclusive(byte[] nonce) {
        return client.ofCluster() && handshake.get().isExclusive(nonce);
    }

    private void cancel(int request) {
        CompletableFuture<CommandException> killed = running.get(request);
        if (killed != null) {
            boolean unused = killed.complete(INTERRUPTED.because("The requesting process cancelled the operation"));
        }
    }

    private void answer(Incoming.Msg msg, CompletableFuture<CommandException> killed) throws IOException {
        Message message = msg.message();
        Reply reply = run(message, killed);
        if (message.has(Message.MORE_TO_COME)) {
            return; // the client expects no answer, not even an error
        }
        send(nextId(), message.requestId(), 0, reply, msg.compressor());
    }

    private void send(int id, int responseTo, int flags, Reply reply, Optional<Compressor> wanted) throws IOException {
        if (wanted.isEmpty() && reply.size() >= UNCOPIED_FROM) {
            List<ByteBuffer> parts = FrameEncoder.encodeInParts(id, responseTo, flags, reply);
            int size = parts.stream().mapToInt(ByteBuffer::remaining).sum();
            sending.lock();
            try {
                link.send(parts);
            } finally {
                sending.unlock();
            }
            counters.sent(size);
            return;
        }
        byte[] frame = FrameEncoder.encode(id, responseTo, flags, reply);
        send(
                wanted.isPresent() && frame.length >= COMPRESSED_FROM
                        ? FrameEncoder.compress(frame, wanted.get())
                        : frame);
    }

    private Reply run(Message message, CompletableFuture<CommandException> killed) throws IOException {
        if (balanced.isPresent()) {
            balanced.get().admitRequest(client.connection());
        }
        counters.begin();
        try {
            Reply reply = server.handler().run(message, client, killed);
            String name = client.metadata().isEmpty() ? message.body().firstName() : null;
            if (name != null && StreamedHello.NAMES.contains(name)) {
                introduce(message.body());
            }
            return reply;
        } finally {
            counters.end();
        }
    }

    /** Remembers who a client says it is. Only the first time counts. */
    private void introduce(RawDocument hello) {
        RawCursor sent = hello.find("client");
        if (client.metadata().isEmpty() && sent != null && sent.isDocument()) {
            RawDocument metadata = ClientMetadata.retain(sent.document(), server.router(), client.remote());
            client = client.withMetadata(metadata);
            LOG.atInfo()
                    .addKeyValue("id", 51800)
                    .addKeyValue("remote", client.remote())
                    .addKeyValue("client", "conn" + client.connectionId())
                    .addKeyValue("doc", metadata.toBson())
                    .log("client metadata");
        }
    }

    private Message reply(int responseTo, RawDocument body) {
        return new Message(nextId(), responseTo, 0, body, Map.of());
    }

    private int nextId() {
        return requestIds.incrementAndGet();
    }

    private void send(byte[] frame) throws IOException {
        sending.lock();
        try {
            link.send(frame);
        } finally {
            sending.unlock();
        }
        counters.sent(frame.length);
    }
}
