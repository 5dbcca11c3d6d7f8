package io.ostraka.acceptance.combination;

import io.ostraka.acceptance.simulation.Deployment;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.transport.Link;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicReference;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * Sends commands as an application's driver does, over a deployment's network. A driver cannot run in the simulation, and servers
 * treat the cluster's own client differently. Thread-safe.
 */
final class Connections implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofMinutes(5);

    private static final int OP_MSG = 2013;

    /** The header, the flags and the kind of the only section. */
    private static final int BODY_OFFSET = 21;

    private final Deployment deployment;
    private final Optional<String> application;
    private final Map<String, Deque<Link>> idle = new ConcurrentHashMap<>();
    private final AtomicReference<BsonDocument> clusterTime = new AtomicReference<>();

    Connections(Deployment deployment) {
        this(deployment, Optional.empty());
    }

    Connections(Deployment deployment, Optional<String> application) {
        this.deployment = deployment;
        this.application = application;
    }

    /** Returns the reply, or throws its error as a {@code CommandException}. */
    BsonDocument send(String address, String database, BsonDocument command) {
        BsonDocument body = new BsonDocument();
        body.putAll(command);
        body.put("$db", new BsonString(database));
        if (clusterTime.get() != null) {
            body.put("$clusterTime", clusterTime.get());
        }
        try {
            byte[] frame = exchange(address, frame(RawDocument.of(body).toByteArray()));
            BsonDocument reply = ClusterClient.checked(
                            RawDocument.of(Arrays.copyOfRange(frame, BODY_OFFSET, frame.length)))
                    .toBson();
            if (reply.remove("$clusterTime") instanceof BsonDocument time) {
                clusterTime.accumulateAndGet(time, Connections::later);
            }
            return reply;
        } catch (IOException e) {
            throw ErrorCode.HOST_UNREACHABLE.because("The connection to %s failed: %s", address, e);
        }
    }

    private static BsonDocument later(BsonDocument known, BsonDocument time) {
        return known != null && known.getTimestamp("clusterTime").compareTo(time.getTimestamp("clusterTime")) > 0
                ? known
                : time;
    }

    private static byte[] frame(byte[] body) {
        return ByteBuffer.allocate(BODY_OFFSET + body.length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(0, BODY_OFFSET + body.length)
                .putInt(3 * Integer.BYTES, OP_MSG)
                .put(BODY_OFFSET, body)
                .array();
    }

    private byte[] exchange(String address, byte[] request) throws IOException {
        Deque<Link> pool = idle.computeIfAbsent(address, _ -> new ConcurrentLinkedDeque<>());
        Link pooled = pool.poll();
        Link link = pooled != null ? pooled : deployment.network().connect(address, TIMEOUT);
        try {
            if (pooled == null && application.isPresent()) {
                var _ = exchange(address, link, handshake(application.get()));
            }
            byte[] reply = exchange(address, link, request);
            pool.push(link);
            return reply;
        } catch (IOException | RuntimeException e) {
            link.close();
            throw e;
        }
    }

    private static byte[] handshake(String application) {
        return frame(RawDocument.of(Json.json(
                        "{hello: 1, $db: 'admin', client: {application: {name: '%s'}, driver: {name: 'test', version: '1'}, os: {type: 'any'}}}",
                        application))
                .toByteArray());
    }

    private static byte[] exchange(String address, Link link, byte[] request) throws IOException {
        link.send(request);
        if (!link.arrives(TIMEOUT.toNanos())) {
            throw new IllegalStateException(address + " did not reply within " + TIMEOUT);
        }
        byte[] reply = link.receive();
        if (reply == null) {
            throw new EOFException();
        }
        return reply;
    }

    /** Closes the idle connections. Later commands open new ones. */
    @Override
    public void close() {
        idle.values().forEach(pool -> pool.forEach(Link::close));
        idle.clear();
    }
}
