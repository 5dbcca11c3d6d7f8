package io.ostraka.acceptance.sync;

import io.ostraka.sync.client.Workers;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Holds all traffic from the first request that contains a marker, so that its client seems frozen. */
final class StallingProxy implements AutoCloseable {
    enum Held {
        REQUEST,
        REPLY,
        /** Other traffic continues. */
        ONLY_THE_REQUEST
    }

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final CompletableFuture<Boolean> stalled = new CompletableFuture<>();
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    private final String marker;
    private final Held held;
    private volatile Duration latency = Duration.ZERO;

    StallingProxy(Side side, String marker, Held held) throws IOException {
        this.marker = marker;
        this.held = held;
        Thread.ofVirtual().start(() -> accept(side.cluster.port()));
    }

    /** Creates a proxy that only delays the traffic, in each direction. */
    static StallingProxy withLatency(Side side, Duration latency) throws IOException {
        StallingProxy proxy = new StallingProxy(side, "never sent", Held.REQUEST);
        proxy.latency = latency;
        return proxy;
    }

    String uri() {
        return "mongodb://127.0.0.1:" + listener.getLocalPort();
    }

    void awaitStall() {
        stalled.orTimeout(2, TimeUnit.MINUTES).join();
    }

    void resume() {
        resumed.complete(true);
    }

    private void accept(int port) {
        try {
            while (true) {
                Socket client = listener.accept();
                Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
                Thread.ofVirtual().start(() -> forward(client, server));
                Thread.ofVirtual().start(() -> forward(server, client));
            }
        } catch (IOException _) {
            // The proxy is closed.
        }
    }

    private void forward(Socket from, Socket to) {
        byte[] buffer = new byte[1 << 16];
        try (from;
                to) {
            for (int n = from.getInputStream().read(buffer);
                    n >= 0;
                    n = from.getInputStream().read(buffer)) {
                boolean first = new String(buffer, 0, n, StandardCharsets.ISO_8859_1).contains(marker)
                        && stalled.complete(true);
                if (held == Held.ONLY_THE_REQUEST ? first : stalled.isDone() && !(first && held == Held.REPLY)) {
                    resumed.join();
                }
                Workers.await(resumed, latency);
                to.getOutputStream().write(buffer, 0, n);
            }
        } catch (IOException _) {
            // One end has closed the connection.
        }
    }

    @Override
    public void close() throws IOException {
        resume();
        listener.close();
    }
}
