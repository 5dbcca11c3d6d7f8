package io.ostraka.wire.server;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.MemoryBudget;
import io.ostraka.core.memory.RequestMemory;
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
import java.util.function.BooleanSupplier;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Reads one request within the memory budget, and holds its reservations until the reply has been sent.
 *
 * <p>Writers that wait for a transaction can fill the share that its next statement needs. Only a whole message shows whether it is
 * such a statement, so requests that wait for a stalled share are read ahead. Statements bypass the share; the rest wait on disk.
 */
@NullMarked
final class IncomingRequest implements AutoCloseable {
    private static final int OP_CODE_OFFSET = 12;
    private static final int UNCOMPRESSED_SIZE_OFFSET = 20;

    /** After the header, flags, section kind, document length and element type. */
    private static final int COMMAND_NAME_OFFSET = 26;

    private static final byte[] RAFT = (ClusterProtocol.RAFT + "\0").getBytes(StandardCharsets.US_ASCII);

    /** How long a sender may hold a reservation for an incomplete request while other requests wait. */
    private static final long STALLED_NANOS = 15_000_000_000L;

    private final MemoryBudget.Use use;
    private final MemoryBudget.Reservation reservation;
    private final MemoryBudget.Reservation readAhead = MemoryBudget.HEAP.open(MemoryBudget.Use.READ_AHEAD);
    private final RequestMemory memory;
    private final WireServer server;
    private final long timeoutNanos;
    private volatile long admittedNanos;
    private boolean rejected;

    /** A multiplexed connection never waits, since that would delay its other requests; the sender retries. */
    IncomingRequest(WireServer server, MemoryBudget.Use use, boolean multiplexed) {
        this.server = server;
        this.use = use;
        reservation = MemoryBudget.HEAP.open(use);
        memory = new RequestMemory(MemoryBudget.HEAP, server.clock());
        timeoutNanos = multiplexed || use == MemoryBudget.Use.UNAUTHENTICATED ? 0 : RequestMemory.WAIT_TIMEOUT_NANOS;
    }

    RequestMemory memory() {
        return memory;
    }

    /** Returns the next request, or empty when the other end has closed. */
    Optional<Incoming> read(Link link, int maxBytes) throws IOException {
        link.limitFrames(maxBytes);
        byte[] frame = link.receive(start -> size(start) <= maxBytes && admit(start));
        if (frame == null) {
            return Optional.empty();
        }
        if (size(frame) > maxBytes) {
            throw FrameException.tooLargeBeforeAuthentication(size(frame), maxBytes);
        }
        server.counters().received(frame.length);
        boolean admitted = !rejected && (!isCompressed(frame) || readAhead.bytes() > 0 || admit(frame));
        admittedNanos = 0;
        if (readAhead.bytes() > 0) {
            long bytes = RequestMemory.COPIES * size(frame);
            boolean inTransaction = isInTransaction(frame);
            BooleanSupplier bypass = () -> inTransaction && reservation.tryBypass(bytes);
            admitted = bypass.getAsBoolean();
            if (!admitted && timeoutNanos > 0) {
                try (ParkedFrame parked = new ParkedFrame(frame, server.spill())) {
                    frame = Arrays.copyOf(frame, COMMAND_NAME_OFFSET); // Enough to reject the request.
                    if (parked.isOnDisk()) {
                        readAhead.close();
                    }
                    admitted = await(bytes, bypass);
                    frame = admitted ? parked.read() : frame;
                }
            }
            readAhead.close();
        }
        if (admitted) {
            return Optional.of(FrameDecoder.decode(frame));
        }
        if (!isCompressed(frame) && (Bytes.getInt(frame, FrameBounds.HEADER) & Message.MORE_TO_COME) != 0) {
            throw new FrameException("no memory for an unacknowledged write");
        }
        CommandException error = RequestMemory.exhausted("receive a request", size(frame));
        if (use == MemoryBudget.Use.CLUSTER_REQUESTS) {
            error = error.with(new BsonDocument(ClusterProtocol.NOT_ADMITTED, BsonBoolean.TRUE));
        }
        // Whether a compressed request expects a reply is unknown, so its connection is closed.
        return Optional.of(new Incoming.Wrong(Bytes.getInt(frame, 4), error, false, isCompressed(frame)));
    }

    private boolean admit(byte[] start) {
        int size = size(start);
        if (size > (use == MemoryBudget.Use.UNAUTHENTICATED ? FrameBounds.HANDSHAKE_BYTES : RequestMemory.EXEMPT_BYTES)
                && !isReplication(start)) {
            rejected = !await(RequestMemory.COPIES * size, () -> tryReadAhead(isCompressed(start) ? 2L * size : size));
            admittedNanos = rejected ? 0 : server.nanos() | 1;
        }
        return !rejected;
    }

    private boolean await(long bytes, BooleanSupplier whenStalled) {
        long left = Math.max(0, timeoutNanos - memory.query().admissionNanos());
        return memory.query().awaitAdmission(reservation, bytes, whenStalled, server.clock(), left);
    }

    private boolean tryReadAhead(long bytes) {
        return use != MemoryBudget.Use.UNAUTHENTICATED && (readAhead.tryGrowTo(bytes) || readAhead.tryBypass(bytes));
    }

    private static boolean isInTransaction(byte[] frame) throws IOException {
        return FrameDecoder.decode(frame) instanceof Incoming.Msg(var message, var _) && message.isInTransaction();
    }

    /** Writes hold memory until they have replicated. Raft limits itself to one message per member. */
    private boolean isReplication(byte[] start) {
        int end = COMMAND_NAME_OFFSET + RAFT.length;
        return use == MemoryBudget.Use.CLUSTER_REQUESTS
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
        return watch.stalledNanos(since, server.nanos()) > STALLED_NANOS
                && (reservation.isContended()
                        || memory.isContended()
                        || (readAhead.bytes() > 0 && MemoryBudget.HEAP.waiting(use) > 0));
    }

    @Override
    public void close() {
        memory.close();
        readAhead.close();
        reservation.close();
    }
}
