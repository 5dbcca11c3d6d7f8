package io.ostraka.wire.server;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorLabels;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.time.Timeouts;
import io.ostraka.wire.message.ClusterProtocol;
import io.ostraka.wire.message.FrameDecoder;
import io.ostraka.wire.message.Incoming;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.message.OpCode;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.FrameException;
import io.ostraka.wire.transport.Link;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Predicate;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Admits one message by its header and reads it. Owns the request's memory account until the reply has been sent. */
@NullMarked
final class IncomingRequest implements Predicate<byte[]>, AutoCloseable {
    private static final int OP_CODE_OFFSET = 12;
    private static final int UNCOMPRESSED_SIZE_OFFSET = 20;

    /** After the header, flags, section kind, document length and element type. */
    private static final int COMMAND_NAME_OFFSET = 26;

    private static final byte[] RAFT = (ClusterProtocol.RAFT + "\0").getBytes(StandardCharsets.US_ASCII);

    enum Sender {
        UNAUTHENTICATED(Ceiling.LOGIN, MemoryUse.UNAUTHENTICATED, FrameBounds.HANDSHAKE_BYTES),
        CLIENT(Ceiling.CLIENT_MESSAGE, MemoryUse.CLIENT_REQUESTS, MemoryAccount.EXEMPT_BYTES),
        CLUSTER(Ceiling.CLUSTER_MESSAGE, MemoryUse.CLUSTER_REQUESTS, MemoryAccount.EXEMPT_BYTES);

        private final Ceiling ceiling;
        private final MemoryUse use;
        private final int exemptBytes;

        Sender(Ceiling ceiling, MemoryUse use, int exemptBytes) {
            this.ceiling = ceiling;
            this.use = use;
            this.exemptBytes = exemptBytes;
        }
    }

    private final WireServer server;
    private final Sender sender;
    private final boolean multiplexed;
    private final MemoryAccount memory;
    private volatile long admittedNanos;
    private int maxBytes;
    private boolean examined;
    private boolean rejected;

    /** A multiplexed connection never waits, since that would delay its other requests; the sender retries. */
    IncomingRequest(WireServer server, Sender sender, boolean multiplexed) {
        this.server = server;
        this.sender = sender;
        this.multiplexed = multiplexed;
        memory = new MemoryAccount(MemoryPool.HEAP, sender.ceiling);
    }

    MemoryAccount memory() {
        return memory;
    }

    /** Returns the next request, or empty when the other end has closed. */
    Optional<Incoming> read(Link link, int maxBytes) throws IOException {
        link.limitFrames(maxBytes);
        this.maxBytes = maxBytes;
        byte[] frame = link.receive(this);
        if (frame == null) {
            return Optional.empty();
        }
        if (size(frame) > maxBytes) {
            throw FrameException.tooLargeBeforeAuthentication(size(frame), maxBytes);
        }
        server.counters().received(frame.length);
        // A small frame arrives without being examined, but can expand to a large one.
        boolean admitted = (isCompressed(frame) && !examined) ? admit(frame) : !rejected;
        admittedNanos = 0;
        if (admitted) {
            return Optional.of(FrameDecoder.decode(frame));
        }
        if (!isCompressed(frame) && (Bytes.getInt(frame, FrameBounds.HEADER) & Message.MORE_TO_COME) != 0) {
            throw new FrameException("no memory for an unacknowledged write");
        }
        // The request is unread, and every way to repeat it is safe.
        CommandException error = MemoryAccount.overloaded(sender.use, size(frame))
                .labelled(ErrorLabels.REPEATABLE)
                .labelled(ErrorLabels.NOTHING_WRITTEN)
                .labelled(ErrorLabels.RETRYABLE)
                .labelled(ErrorLabels.TRANSIENT);
        if (sender == Sender.CLUSTER) {
            error = error.with(new BsonDocument(ClusterProtocol.NOT_ADMITTED, BsonBoolean.TRUE));
        }
        // Whether a compressed request expects a reply is unknown, so its connection is closed.
        return Optional.of(new Incoming.Wrong(Bytes.getInt(frame, 4), error, false, isCompressed(frame)));
    }

    /** Decides from the start of a large frame whether the rest is read. */
    @Override
    public boolean test(byte[] start) {
        return size(start) <= maxBytes && admit(start);
    }

    private boolean admit(byte[] start) {
        int size = size(start);
        examined = true;
        if (size > sender.exemptBytes && !isReplication(start)) {
            long bytes = size + (isCompressed(start) ? (long) Bytes.getInt(start, 0) : 0);
            rejected = !memory.admission().receive(sender.use, bytes, !multiplexed, server.clock());
            admittedNanos = rejected ? 0 : server.nanos() | 1;
        }
        return !rejected;
    }

    /** Writes hold memory until they have replicated. Raft limits itself to one message per member. */
    private boolean isReplication(byte[] start) {
        int end = COMMAND_NAME_OFFSET + RAFT.length;
        return sender == Sender.CLUSTER
                && start.length >= end
                && Arrays.equals(start, COMMAND_NAME_OFFSET, end, RAFT, 0, RAFT.length);
    }

    private static boolean isCompressed(byte[] start) {
        return Bytes.getInt(start, OP_CODE_OFFSET) == OpCode.COMPRESSED
                && start.length >= UNCOMPRESSED_SIZE_OFFSET + Integer.BYTES;
    }

    private static int size(byte[] start) {
        int length = Bytes.getInt(start, 0);
        return isCompressed(start)
                ? Math.max(
                        length, Math.min(Bytes.getInt(start, UNCOMPRESSED_SIZE_OFFSET), FrameBounds.DEFAULT.maxBytes()))
                : length;
    }

    /** Whether a peer that is slow to send the request or to read the reply is keeping other requests waiting. */
    boolean stallsOthers(TransferWatch watch, long sendingSinceNanos) {
        long since = admittedNanos != 0 ? admittedNanos : sendingSinceNanos;
        return watch.stalledNanos(since, server.nanos()) > Timeouts.CONTENDED_TRANSFER.nanos() && memory.isContended();
    }

    @Override
    public void close() {
        memory.close();
    }
}
