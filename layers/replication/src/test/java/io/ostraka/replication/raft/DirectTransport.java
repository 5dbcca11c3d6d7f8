package io.ostraka.replication.raft;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Delivers requests by calling the other member. Each channel has a thread, like a connection. */
record DirectTransport(Delivery delivery) implements RaftTransport {
    interface Delivery {
        byte[] deliver(UUID member, byte[] request) throws IOException;
    }

    @Override
    public byte[] call(UUID member, String address, byte[] request, long timeoutMillis) throws IOException {
        return delivery.deliver(member, request);
    }

    @Override
    public Channel open(UUID member, String address) {
        ExecutorService connection =
                Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory());
        CompletableFuture<byte[]> closed = new CompletableFuture<>();
        return new Channel() {
            @Override
            public CompletableFuture<byte[]> send(byte[] request) {
                var reply = CompletableFuture.supplyAsync(
                        () -> {
                            try {
                                return delivery.deliver(member, request);
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        },
                        connection);
                return reply.applyToEither(closed, bytes -> bytes);
            }

            @Override
            public void close() {
                connection.shutdown();
                closed.completeExceptionally(new IOException("closed"));
            }
        };
    }
}
