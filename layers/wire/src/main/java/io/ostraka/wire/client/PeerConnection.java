package io.ostraka.wire.client;

import static io.ostraka.core.error.ErrorCode.HOST_UNREACHABLE;
import static io.ostraka.core.error.ErrorCode.INTERRUPTED;
import static io.ostraka.core.error.ErrorCode.NETWORK_TIMEOUT;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.wire.message.ClusterProtocol;
import io.ostraka.wire.message.FrameDecoder;
import io.ostraka.wire.message.FrameEncoder;
import io.ostraka.wire.message.Incoming;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.transport.FrameException;
import io.ostraka.wire.transport.Link;
import io.ostraka.wire.transport.ReaderThreads;
import java.io.IOException;
import java.net.ConnectException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.bson.BsonType;

/**
 * One connection to another process: requests go out in the order they come, one thread reads the answers and wakes
 * whoever waits for each.
 */
final class PeerConnection {
    /** How the text begins when there was no connection. */
    static final String NOT_CONNECTED = "Error connecting to";

    /** How the text ends when nobody listens: there is no process, or none yet. */
    static final String NOBODY_LISTENS = "connection refused";

    private final String address;
    private final Link link;
    private final Map<Integer, CompletableFuture<RawDocument>> waiting = new ConcurrentHashMap<>();
    private final AtomicInteger ids = new AtomicInteger();
    private final AtomicLong replies = new AtomicLong();
    private final ReentrantLock sending = new ReentrantLock();
    private volatile boolean open = true;

    private PeerConnection(String address, Link link) {
        this.address = address;
        this.link = link;
    }

    /** Connects and proves on both ends that they have the cluster's key. The other end runs the requests of an {@code ordered} connection one by one. */
    static PeerConnection connect(String address, ClusterClient.Parts parts, ReaderThreads readers, boolean ordered) {
        Link link;
        try {
            link = parts.transport().connect(address, parts.limits().connects());
        } catch (ConnectException refused) {
            throw HOST_UNREACHABLE.because("%s %s: %s", NOT_CONNECTED, address, NOBODY_LISTENS);
        } catch (IOException failed) {
            throw HOST_UNREACHABLE.because("%s %s: %s", NOT_CONNECTED, address, failed.getMessage());
        }
        PeerConnection connection = new PeerConnection(address, link);
        readers.start("answers from " + address, connection::read);
        try {
            byte[] unused =
                    ClientHandshake.shakeHands(address, parts, ordered, body -> connection.await(body, parts.clock()));
            return connection;
        } catch (RuntimeException failed) {
            connection.close();
            throw failed;
        }
    }

    /** Runs one step of the handshake. Each has its own limit, so a handshake that makes progress finishes. */
    private RawDocument await(RawDocument body, Clock clock) {
        try {
            CompletableFuture<RawDocument> reply = send(body, Map.of()).answer();
            if (!clock.await(reply, Timeouts.HANDSHAKE.nanos())) {
                throw NETWORK_TIMEOUT.because("%s did not reply in time", address);
            }
            return ClusterClient.checked(reply.get());
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof CommandException known) {
                throw known;
            }
            throw new IllegalStateException(failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw INTERRUPTED.because("The thread of the operation received an interrupt");
        }
    }

    boolean isRemote() {
        return link.remoteAddress().filter(host -> !host.isLoopbackAddress()).isPresent();
    }

    Link link() {
        return link;
    }

    /** Returns a count that rises with each reply and with each part of a large message. */
    long progress() {
        return link.progress() + replies.get();
    }

    boolean isOpen() {
        return open;
    }

    /** Whether somebody waits for an answer. */
    boolean isBusy() {
        return !waiting.isEmpty();
    }

    /** A request on its way. */
    final class Sent {
        private final int id;
        private final CompletableFuture<RawDocument> answer = new CompletableFuture<>();

        private Sent(int id) {
            this.id = id;
        }

        /** Ends with the reply, or with 6 when the connection breaks. */
        CompletableFuture<RawDocument> answer() {
            return answer;
        }

        /** Tells the other end that nobody waits for the reply any more. It may be on its way; it is then ignored. */
        void cancel() {
            if (waiting.remove(id, answer) && open) {
                RawDocument cancel = new RawBuilder()
                        .put(ClusterProtocol.CANCEL, id)
                        .put("$db", "admin")
                        .build();
                tell(cancel);
            }
        }
    }

    /** Sends what nobody answers. */
    void tell(RawDocument body) {
        boolean unused = transmit(
                FrameEncoder.encode(new Message(ids.incrementAndGet(), 0, Message.MORE_TO_COME, body, Map.of())));
    }

    /** Sends a request. */
    Sent send(RawDocument body, Map<String, List<RawDocument>> sequences) {
        Sent sent = new Sent(ids.incrementAndGet());
        byte[] frame = FrameEncoder.encode(new Message(sent.id, 0, 0, body, sequences));
        waiting.put(sent.id, sent.answer);
        if (!transmit(frame)) {
            waiting.remove(sent.id);
            sent.answer.completeExceptionally(INTERRUPTED.because("The thread of the operation received an interrupt"));
        }
        if (!open) {
            fail("the connection is closed");
        }
        return sent;
    }

    /** @return false if the thread was interrupted while it waited for its turn: nothing was sent */
    private boolean transmit(byte[] frame) {
        try {
            if (awaitTurn()) {
                try {
                    if (open) {
                        link.send(frame);
                    }
                } finally {
                    sending.unlock();
                }
            } else {
                fail("sending timed out");
            }
        } catch (IOException failed) {
            fail(failed.getMessage());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
        return true;
    }

    private boolean awaitTurn() throws InterruptedException {
        for (long seen = progress();
                !sending.tryLock(Timeouts.PEER_PROGRESS.seconds(), TimeUnit.SECONDS);
                seen = progress()) {
            if (seen == progress()) {
                return false;
            }
        }
        return true;
    }

    private void read() {
        String why = "the remote host closed the connection";
        try {
            boolean more = true;
            while (more) {
                more = readNext();
            }
        } catch (IOException failed) {
            why = String.valueOf(failed.getMessage());
        } finally {
            fail(why);
        }
    }

    /** A separate method, so that an idle connection holds no reference to its previous reply. */
    private boolean readNext() throws IOException {
        byte[] frame = link.receive();
        if (frame != null) {
            replies.incrementAndGet();
            take(FrameDecoder.decode(frame));
        }
        return frame != null;
    }

    private void take(Incoming incoming) throws FrameException {
        if (!(incoming instanceof Incoming.Msg msg)) {
            throw new FrameException("malformed reply");
        }
        CompletableFuture<RawDocument> answer = waiting.remove(msg.message().responseTo());
        if (answer != null) {
            answer.complete(msg.message().body());
        } else {
            closeCursor(msg.message().body());
        }
    }

    /** An answer that nobody waits for any more, because its request was cancelled too late, may have opened a cursor. */
    void closeCursor(RawDocument answer) {
        RawCursor cursor = answer.find("cursor");
        RawCursor id = cursor != null && cursor.isDocument() ? cursor.document().find("id") : null;
        if (id == null || id.type() != BsonType.INT64 || id.int64() == 0) {
            return;
        }
        String namespace = cursor.document().find("ns").string();
        int dot = namespace.indexOf('.');
        RawDocument kill = new RawBuilder()
                .put("killCursors", namespace.substring(dot + 1))
                .openArray("cursors")
                .put("0", id.int64())
                .close()
                .put("$db", namespace.substring(0, dot))
                .build();
        // Not on the thread that reads: it must not wait for a turn to send.
        Thread.ofVirtual().name("late answers from " + address).start(() -> tell(kill));
    }

    private void fail(String why) {
        open = false;
        link.close();
        for (Integer id : List.copyOf(waiting.keySet())) {
            CompletableFuture<RawDocument> answer = waiting.remove(id);
            if (answer != null) {
                answer.completeExceptionally(HOST_UNREACHABLE.because("the connection to %s failed: %s", address, why));
            }
        }
    }

    /** Ends what waits: the other end is there no more, though nobody told. */
    void giveUp(String why) {
        fail(why);
    }

    void close() {
        fail("this process closed it");
    }
}
