package io.ostraka.replication.raft;

import io.ostraka.replication.raft.FaultyNetwork.Endpoint;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * A connection of the {@link FaultyNetwork}. It delivers in order, waits out a partition, and breaks at a lost message.
 * After it is closed, it may still deliver what it had queued. Thread-safe.
 */
@NullMarked
final class FaultyChannel implements RaftTransport.Channel {
    private static final long RETRANSMIT_MILLIS = 30;
    private static final int LINGER_MILLIS = 1_000;
    private static final int RESET_MILLIS = 2_000;

    private final FaultyNetwork network;
    private final Endpoint sender;
    private final Endpoint receiver;
    private final Executor threads;
    private final boolean deliversAfterClose;
    private final Queue<CompletableFuture<byte[]>> unanswered = new ConcurrentLinkedQueue<>();
    private CompletableFuture<Void> lastDelivery = CompletableFuture.completedFuture(null);
    private volatile boolean closed;

    /** Only the delivering task uses these. */
    private boolean broken;

    private boolean lingered;

    FaultyChannel(FaultyNetwork network, Endpoint sender, Endpoint receiver, Executor threads) {
        this.network = network;
        this.sender = sender;
        this.receiver = receiver;
        this.threads = threads;
        deliversAfterClose = network.random().nextBoolean();
    }

    boolean connects(UUID member) {
        return sender.id().equals(member) || receiver.id().equals(member);
    }

    @Override
    public CompletableFuture<byte[]> send(byte[] request) {
        try {
            sender.sends(request);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
        CompletableFuture<byte[]> reply = new CompletableFuture<>();
        synchronized (this) {
            if (closed) {
                return CompletableFuture.failedFuture(new IOException("The connection is closed"));
            }
            unanswered.add(reply);
            lastDelivery = lastDelivery.thenRunAsync(() -> deliver(request, reply), threads);
        }
        return reply;
    }

    private void deliver(byte[] request, CompletableFuture<byte[]> reply) {
        if (closed && deliversAfterClose && !lingered) {
            lingered = true;
            FaultyNetwork.pause(network.random().nextInt(LINGER_MILLIS));
        }
        if (!transmit(sender, receiver)) {
            return;
        }
        Optional<byte[]> answer = receiver.answer(request);
        if (network.repeats() && sender.isAlive()) {
            var _ = receiver.answer(request);
        }
        if (!closed && transmit(receiver, sender) && answer.isPresent()) {
            reply.complete(answer.get());
            unanswered.removeIf(CompletableFuture::isDone);
        }
    }

    /** Waits until a message arrives and returns true, or breaks the channel. */
    private boolean transmit(Endpoint from, Endpoint to) {
        if (broken) {
            return false;
        }
        network.delay();
        while (isUsable() && network.isBlocked(from.id(), to.id())) {
            FaultyNetwork.pause(RETRANSMIT_MILLIS);
        }
        broken = !isUsable() || network.drops();
        if (broken) {
            // Until the reset arrives, the sender notices only silence.
            int millis = network.random().nextBoolean() ? 0 : network.random().nextInt(RESET_MILLIS);
            CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, threads)
                    .execute(this::close);
        }
        return !broken;
    }

    private boolean isUsable() {
        return sender.isAlive() && receiver.isAlive() && (!closed || deliversAfterClose);
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        network.forget(this);
        List.copyOf(unanswered)
                .forEach(reply -> reply.completeExceptionally(new IOException("The connection is closed")));
    }
}
