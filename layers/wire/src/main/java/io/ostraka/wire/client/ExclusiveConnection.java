package io.ostraka.wire.client;

import static io.ostraka.core.error.ErrorCode.HOST_UNREACHABLE;
import static io.ostraka.core.error.ErrorCode.NETWORK_TIMEOUT;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.wire.message.ClusterProtocol;
import io.ostraka.wire.message.FrameDecoder;
import io.ostraka.wire.message.FrameEncoder;
import io.ostraka.wire.message.Incoming;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.transport.FrameException;
import io.ostraka.wire.transport.Link;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.bson.BsonBinary;

/**
 * A connection to another process that carries one request at a time. Who asks sends and reads by himself, and the other end answers
 * on the thread that reads: the kernel wakes both, where a shared connection has two more threads in between, which is a fifth of
 * the time of one client's routed point read.
 *
 * <p>Nobody looks at it while it is idle. That the other process has gone is known from the shared connection beside it.
 */
final class ExclusiveConnection {
    private static final int UNCOPIED_DOCUMENT_BYTES = 64 << 10;
    private static final String PEER_LOST = "the remote process has exited or is not responding";

    /** How often who waits looks whether his operation still lives. */
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** What a request is bound to. */
    interface Patience {
        /** Waits for the deadline alone. */
        Patience ENDLESS = new Patience() {
            @Override
            public void checkAlive() {}

            @Override
            public void silent() {}
        };

        /** Throws what has ended the operation, if anything has. */
        void checkAlive();

        /** Called from time to time once the other process has said nothing for long. */
        void silent();
    }

    private final String address;
    private final Link link;
    private final PeerConnection beside;
    private final TransferMonitor transfers;
    private final Clock clock;
    private final long silenceNanos;
    private byte[] nonce = new byte[0];
    private int ids;
    /** Whether a request was sent whose answer has not come. */
    private boolean waits;

    private boolean broken;

    private ExclusiveConnection(
            String address, Link link, PeerConnection beside, TransferMonitor transfers, ClusterClient.Parts parts) {
        this.address = address;
        this.link = link;
        this.beside = beside;
        this.transfers = transfers;
        clock = parts.clock();
        silenceNanos = parts.limits().silence().toNanos();
    }

    /** Connects and shakes hands. @param beside the shared connection that tells whether the process is there */
    static ExclusiveConnection connect(
            String address, ClusterClient.Parts parts, PeerConnection beside, TransferMonitor transfers)
            throws IOException {
        Duration within = parts.limits().connects();
        ExclusiveConnection connection =
                new ExclusiveConnection(address, parts.transport().connect(address, within), beside, transfers, parts);
        Deadline deadline = Deadline.in(parts.clock(), Timeouts.HANDSHAKE.millis());
        try {
            connection.nonce = ClientHandshake.shakeHands(
                    address,
                    parts,
                    true,
                    body -> ClusterClient.checked(connection.exchange(body, Map.of(), deadline, Patience.ENDLESS)));
            return connection;
        } catch (CommandException refused) {
            connection.close();
            throw refused;
        }
    }

    /** Whether it can carry another request. */
    boolean isOpen() {
        return !broken && !waits && beside.isOpen();
    }

    /** Whether an answer is still to come, as its request was given up: see {@link #cancel}. */
    boolean isWaiting() {
        return waits && !broken;
    }

    /**
     * Asks and waits.
     *
     * @throws CommandException 6 if the connection breaks, 89 at the deadline, or what has ended the operation
     */
    RawDocument exchange(
            RawDocument body, Map<String, List<RawDocument>> sequences, Deadline deadline, Patience patience) {
        send(body, sequences);
        return receive(deadline, patience);
    }

    /** Sends a request. Throws HostUnreachable if the connection breaks. */
    void send(RawDocument body, Map<String, List<RawDocument>> sequences) {
        // A small request fits the empty send buffer, so only a large one can block.
        boolean small = sequences.isEmpty() && body.size() <= ClusterClient.NON_BLOCKING_SEND_BYTES;
        try (var _ = small ? null : transfers.watch(link, beside)) {
            waits = true;
            Message message = new Message(++ids, 0, 0, body, sequences);
            if (hasLargeDocuments(sequences)) {
                link.send(FrameEncoder.encodeInParts(message));
            } else {
                link.send(FrameEncoder.encode(message));
            }
        } catch (IOException failed) {
            throw broken(failed);
        }
    }

    /** Whether a write call for each document costs less than copying them into one frame. */
    private static boolean hasLargeDocuments(Map<String, List<RawDocument>> sequences) {
        long bytes = 0;
        long count = 0;
        for (List<RawDocument> sequence : sequences.values()) {
            for (RawDocument document : sequence) {
                bytes += document.size();
                count++;
            }
        }
        return bytes > count * UNCOPIED_DOCUMENT_BYTES;
    }

    /** Returns whether the reply starts to arrive within a timeout. */
    boolean replyArrives(long nanos) {
        try {
            return link.arrives(nanos);
        } catch (IOException failed) {
            throw broken(failed);
        }
    }

    /** Waits for the reply to the request that was sent. It fails like {@link #exchange}. */
    RawDocument receive(Deadline deadline, Patience patience) {
        try {
            long silentFrom = clock.nanos();
            while (!link.arrives(Math.min(LOOK_NANOS, deadline.nanosLeft()))) {
                patience.checkAlive();
                if (deadline.hasPassed()) {
                    throw NETWORK_TIMEOUT.because("%s did not reply in time", address);
                }
                checkBeside();
                if (clock.nanos() - silentFrom > silenceNanos) {
                    patience.silent();
                    silentFrom = clock.nanos();
                }
            }
            return answer();
        } catch (IOException failed) {
            throw broken(failed);
        }
    }

    private CommandException broken(IOException cause) {
        close();
        return HOST_UNREACHABLE.because(
                "the connection to %s failed: %s", address, beside.isOpen() ? cause.getMessage() : PEER_LOST);
    }

    private void checkBeside() throws IOException {
        if (!beside.isOpen()) {
            throw new IOException(PEER_LOST);
        }
    }

    private RawDocument answer() throws IOException {
        byte[] frame;
        try (var _ = transfers.watch(link, beside)) {
            frame = link.receive();
        }
        if (frame == null) {
            throw new IOException("the remote host closed the connection");
        }
        if (!(FrameDecoder.decode(frame) instanceof Incoming.Msg answer)) {
            throw new FrameException("malformed reply");
        }
        waits = false;
        return answer.message().body();
    }

    /**
     * Tells the other end that nobody waits for the answer any more, and takes it when it comes. A cursor it has opened is closed.
     * Blocks for as long as the request goes on there.
     */
    void cancel() {
        RawDocument cancel = new RawBuilder()
                .put(ClusterProtocol.CANCEL, ids)
                .put(ClusterProtocol.EXCLUSIVE, new BsonBinary(nonce))
                .put("$db", "admin")
                .build();
        try {
            do {
                checkBeside();
                beside.tell(cancel); // again, as the first may have come there before the request itself
            } while (!link.arrives(silenceNanos));
            beside.closeCursor(answer());
        } catch (IOException failed) {
            close();
        }
    }

    void close() {
        broken = true;
        link.close();
    }
}
