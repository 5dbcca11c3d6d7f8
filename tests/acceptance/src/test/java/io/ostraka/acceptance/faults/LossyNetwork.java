package io.ostraka.acceptance.faults;

import io.ostraka.core.time.Clock;
import io.ostraka.wire.transport.Acceptor;
import io.ostraka.wire.transport.InMemoryNetwork;
import io.ostraka.wire.transport.Link;
import io.ostraka.wire.transport.Network;
import io.ostraka.wire.transport.Transport;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * A network that loses connections: before a request is sent, after it is sent, and when its answer arrives; and on which
 * messages are late. What was lost in either way looks the same to the sender, who asks again, so that the receiver hears it
 * twice. Chances are drawn by a seed.
 */
public final class LossyNetwork implements Network {
    /** Most late messages are a little late, and few so late that whoever waits for them has given up. */
    private static final long LATE_NANOS = 20_000_000;

    private static final long VERY_LATE_NANOS = 2_000_000_000;
    private static final int VERY_LATE_OF = 20;
    private static final int LARGE_BYTES = 32 << 10;

    private final InMemoryNetwork inner = InMemoryNetwork.alone();
    private final Clock clock;
    private final Random random;
    /** Of a message, in each of the three ways. */
    private final double loses;

    private final double delays;
    private volatile boolean whole = true;
    private volatile long largeReplySeconds;
    private final Map<String, Duration> replyDelays = new ConcurrentHashMap<>();
    private volatile BiConsumer<String, byte[]> observer = (_, _) -> {};
    private volatile UnaryOperator<byte[]> replyEditor = UnaryOperator.identity();
    private volatile Predicate<byte[]> dropped = _ -> false;
    private final AtomicLong lost = new AtomicLong();
    private final AtomicLong frames = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong late = new AtomicLong();

    /**
     * @param clock what messages are late by
     * @param loses the chance of a message to be lost, in each of three ways
     * @param delays the chance of a message to be late
     */
    public LossyNetwork(Clock clock, long seed, double loses, double delays) {
        this.clock = clock;
        this.random = new Random(seed);
        this.loses = loses;
        this.delays = delays;
    }

    /** Until now nothing was lost or late. */
    public void begin() {
        whole = false;
    }

    /** From now on nothing is lost or late. */
    public void heal() {
        whole = true;
    }

    /** Delays each reply from an address. */
    public void slowReplies(String address, Duration delay) {
        replyDelays.put(address, delay);
    }

    /** Makes each large reply arrive gradually over a period. */
    public void slowLargeReplies(Duration period) {
        largeReplySeconds = period.toSeconds();
    }

    /** Shows each request to an observer just before it is sent. */
    public void observe(Consumer<byte[]> requests) {
        observeWithAddress((_, frame) -> requests.accept(frame));
    }

    /** Shows each request and its destination to an observer just before it is sent. */
    public void observeWithAddress(BiConsumer<String, byte[]> requests) {
        observer = requests;
    }

    /** Loses the connection instead of sending a matching request. */
    public void drop(Predicate<byte[]> requests) {
        dropped = requests;
    }

    /** Replaces each reply by the editor's result. */
    public void editReplies(UnaryOperator<byte[]> editor) {
        replyEditor = editor;
    }

    public long framesSent() {
        return frames.get();
    }

    /** Returns the bytes of all requests and replies. */
    public long bytesSent() {
        return bytes.get();
    }

    /** Returns a transport to the same addresses whose messages are never lost, observed or counted. */
    public Transport direct() {
        return inner;
    }

    public String summary() {
        return lost + " messages lost, " + late + " late";
    }

    private void pause(long nanos) {
        try {
            boolean unused = clock.await(new CompletableFuture<>(), nanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean happens(double chance) {
        synchronized (random) {
            return !whole && random.nextDouble() < chance;
        }
    }

    @Override
    public Link connect(String address, Duration within) throws IOException {
        if (happens(loses)) {
            throw new ConnectException("nobody is heard of at " + address);
        }
        return new Lossy(address, inner.connect(address, within));
    }

    @Override
    public Acceptor listen(String address) throws IOException {
        return inner.listen(address);
    }

    /** The end of whoever asks. */
    private final class Lossy implements Link {
        private final String address;
        private final Link link;
        private final AtomicLong progress = new AtomicLong();

        Lossy(String address, Link link) {
            this.address = address;
            this.link = link;
        }

        private IOException lose() {
            lost.incrementAndGet();
            link.close();
            return new IOException("the connection is lost");
        }

        @Override
        public byte[] receive() throws IOException {
            byte[] frame = link.receive();
            bytes.addAndGet(frame == null ? 0 : frame.length);
            if (replyDelays.containsKey(address)) {
                pause(replyDelays.get(address).toNanos());
            }
            if (happens(loses)) {
                throw lose();
            }
            for (int second = 0; frame != null && frame.length > LARGE_BYTES && second < largeReplySeconds; second++) {
                pause(1_000_000_000);
                progress.incrementAndGet();
            }
            return frame == null ? null : replyEditor.apply(frame);
        }

        @Override
        public long progress() {
            return progress.get();
        }

        @Override
        public boolean arrives(long nanosAtMost) throws IOException {
            return link.arrives(nanosAtMost);
        }

        @Override
        public void send(byte[] frame) throws IOException {
            frames.incrementAndGet();
            bytes.addAndGet(frame.length);
            observer.accept(address, frame);
            if (happens(delays)) {
                late.incrementAndGet();
                long nanos;
                synchronized (random) {
                    nanos = random.nextLong(random.nextInt(VERY_LATE_OF) == 0 ? VERY_LATE_NANOS : LATE_NANOS);
                }
                pause(nanos);
            }
            if (happens(loses) || dropped.test(frame)) {
                throw lose();
            }
            link.send(frame);
            if (happens(loses)) {
                throw lose();
            }
        }

        @Override
        public boolean isAbandoned() {
            return link.isAbandoned();
        }

        @Override
        public String remote() {
            return link.remote();
        }

        @Override
        public long sendingSinceNanos() {
            return link.sendingSinceNanos();
        }

        @Override
        public long receivingSinceNanos() {
            return link.receivingSinceNanos();
        }

        @Override
        public void close() {
            link.close();
        }
    }
}
