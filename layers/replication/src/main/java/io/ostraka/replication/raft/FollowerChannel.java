package io.ostraka.replication.raft;

import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.AbstractMessage;
import org.jspecify.annotations.NullMarked;

/** One connection that carries entries and checkpoints to a follower. It stays open while requests make progress. Thread-safe. */
@NullMarked
final class FollowerChannel implements AutoCloseable {
    /** The slowest supported link, 80 kbit/s. */
    private static final int MIN_BYTES_PER_MILLI = 10;

    private final RaftTransport.Channel channel;
    private final Clock clock;
    private final SendWindow window;

    /** The time that each unanswered request may take after the previous reply. */
    private final Deque<Long> allowedMillis = new ArrayDeque<>();

    private long progressNanos;

    FollowerChannel(RaftTransport.Channel channel, LinkDelay delay, Clock clock) {
        this.channel = channel;
        this.clock = clock;
        window = new SendWindow(1, delay::roundTripNanos, clock);
    }

    SendWindow window() {
        return window;
    }

    /** Sends a request, for which the follower has {@code timeoutMillis} after its transfer. */
    CompletableFuture<byte[]> send(byte kind, AbstractMessage message, long timeoutMillis) throws IOException {
        byte[] request = RaftMessages.encode(kind, message);
        int size = request.length;
        synchronized (this) {
            if (allowedMillis.isEmpty()) {
                progressNanos = clock.nanos();
            }
            allowedMillis.add(timeoutMillis + size / MIN_BYTES_PER_MILLI);
        }
        window.sent(size);
        return channel.send(request).whenComplete((_, _) -> ended(size));
    }

    private synchronized void ended(int size) {
        allowedMillis.remove();
        progressNanos = clock.nanos();
        window.ended(size);
    }

    /** Whether the oldest request is overdue, or has waited for {@code maxMillis}. */
    synchronized boolean isStalled(long maxMillis) {
        return !allowedMillis.isEmpty()
                && TimeUnit.NANOSECONDS.toMillis(clock.nanos() - progressNanos)
                        > Math.min(maxMillis, allowedMillis.getFirst());
    }

    /** Waits for a reply. The heartbeat thread closes a stalled channel, which ends the wait. */
    static <T> T await(CompletableFuture<T> reply) throws IOException {
        try {
            return reply.join();
        } catch (CompletionException e) {
            throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
        }
    }

    @Override
    public void close() {
        channel.close();
    }
}
