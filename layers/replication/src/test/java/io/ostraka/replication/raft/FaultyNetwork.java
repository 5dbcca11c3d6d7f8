package io.ostraka.replication.raft;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/** Drops, repeats, delays and reorders the messages between members, and partitions them. Thread-safe. */
@NullMarked
final class FaultyNetwork {
    /** A process on the network. Once it has ended, nothing that it sends arrives. */
    interface Endpoint {
        UUID id();

        boolean isAlive();

        /** Observes a request that this process sends. */
        void sends(byte[] request) throws IOException;

        /** Returns the reply, or nothing if the process ends first. */
        Optional<byte[]> answer(byte[] request);
    }

    /** The probability of each fault for one message, and the longest delay. */
    record Faults(double drop, double repeat, double delay, int delayMillis) {
        static final Faults NONE = new Faults(0, 0, 0, 1);
    }

    /** One direction between two members. */
    record Link(UUID from, UUID to) {}

    private static final int REPEAT_MILLIS = 1_500;

    private final Random random;
    private final Executor threads;
    private final Map<UUID, Endpoint> listening = new ConcurrentHashMap<>();
    private final Set<UUID> refusing = ConcurrentHashMap.newKeySet();
    private final Set<FaultyChannel> channels = ConcurrentHashMap.newKeySet();
    private volatile Set<Link> blocked = Set.of();
    private volatile Faults faults = Faults.NONE;

    FaultyNetwork(long seed, Executor threads) {
        this.threads = threads;
        random = new Random(seed);
    }

    void listen(Endpoint process) {
        listening.put(process.id(), process);
        refusing.remove(process.id());
    }

    /** Removes an ended process. A host that still has power resets its connections and refuses new ones. */
    void disconnect(UUID member, boolean hasPower) {
        listening.remove(member);
        if (hasPower) {
            refusing.add(member);
            channelsOf(member).forEach(FaultyChannel::close);
        } else {
            refusing.remove(member);
        }
    }

    void setFaults(Faults next) {
        faults = next;
    }

    /** Replaces the partition. */
    void block(Set<Link> links) {
        blocked = Set.copyOf(links);
    }

    void breakChannels(UUID member) {
        channelsOf(member).forEach(FaultyChannel::close);
    }

    private List<FaultyChannel> channelsOf(UUID member) {
        return channels.stream().filter(channel -> channel.connects(member)).toList();
    }

    void forget(FaultyChannel channel) {
        channels.remove(channel);
    }

    boolean isBlocked(UUID from, UUID to) {
        return blocked.contains(new Link(from, to));
    }

    RandomGenerator random() {
        return random;
    }

    boolean drops() {
        return random.nextDouble() < faults.drop();
    }

    boolean repeats() {
        return random.nextDouble() < faults.repeat();
    }

    /** Holds up the calling thread, if the message that it carries is delayed. */
    void delay() {
        Faults current = faults;
        if (random.nextDouble() < current.delay()) {
            pause(random.nextInt(current.delayMillis()));
        }
    }

    /** Lets a drawn time pass. */
    static void pause(long millis) {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        while (end - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(end - System.nanoTime());
        }
    }

    RaftTransport transport(Endpoint sender) {
        return new RaftTransport() {
            @Override
            public byte[] call(UUID member, String address, byte[] request, long timeoutMillis) throws IOException {
                return FaultyNetwork.this.call(sender, member, request, timeoutMillis);
            }

            @Override
            public Channel open(UUID member, String address) throws IOException {
                checkListens(sender, member);
                Endpoint receiver = listening.get(member);
                if (receiver == null || !isConnected(sender, member)) {
                    throw new IOException("No route to the member");
                }
                FaultyChannel channel = new FaultyChannel(FaultyNetwork.this, sender, receiver, threads);
                channels.add(channel);
                return channel;
            }
        };
    }

    private boolean isConnected(Endpoint sender, UUID member) {
        return sender.isAlive() && !isBlocked(sender.id(), member) && !isBlocked(member, sender.id());
    }

    private void checkListens(Endpoint sender, UUID member) throws IOException {
        if (!sender.isAlive()) {
            throw new IOException("This process has ended");
        }
        if (refusing.contains(member) && isConnected(sender, member)) {
            throw new RaftTransport.RefusedException(new ConnectException("Connection refused"));
        }
    }

    private byte[] call(Endpoint sender, UUID member, byte[] request, long timeoutMillis) throws IOException {
        sender.sends(request);
        checkListens(sender, member);
        CompletableFuture<byte[]> reply = new CompletableFuture<>();
        threads.execute(() -> deliver(sender, member, request, reply));
        if (repeats()) {
            CompletableFuture.delayedExecutor(random.nextInt(REPEAT_MILLIS), TimeUnit.MILLISECONDS, threads)
                    .execute(() -> deliver(sender, member, request, reply));
        }
        try {
            return reply.get(timeoutMillis, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("The member did not reply", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    private void deliver(Endpoint sender, UUID member, byte[] request, CompletableFuture<byte[]> reply) {
        delay();
        Endpoint receiver = listening.get(member);
        if (receiver == null || !sender.isAlive() || isBlocked(sender.id(), member) || drops()) {
            return;
        }
        Optional<byte[]> answer = receiver.answer(request);
        delay();
        if (receiver.isAlive() && !isBlocked(member, sender.id()) && !drops()) {
            answer.ifPresent(reply::complete);
        }
    }
}
