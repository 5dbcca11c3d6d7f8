package io.ostraka.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.wire.client.ClientLimits;
import io.ostraka.wire.client.ClusterClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A large message stops halfway, and no connection is closed. */
@Tag("long")
class StalledTransferTest {
    private static final RawDocument LARGE =
            new RawBuilder().put("echo", "x".repeat(15 << 20)).build();

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true"})
    void aRequestFailsIfThePeerIsSilent(boolean exclusive, boolean inRequest) throws Exception {
        try (var thread = Executors.newSingleThreadExecutor();
                EchoServer echo = new EchoServer();
                ClusterClient client = echo.client(echo.sockets, EchoServer.KEY);
                Proxy proxy = new Proxy(echo.port, inRequest, true)) {
            Future<RawDocument> reply = thread.submit(() -> echoLarge(client, proxy, exclusive));
            assertThatThrownBy(() -> reply.get(30, TimeUnit.SECONDS))
                    .cause()
                    .isInstanceOfSatisfying(
                            CommandException.class,
                            error -> assertThat(error.code()).isEqualTo(ErrorCode.HOST_UNREACHABLE));
        }
    }

    @ParameterizedTest
    @CsvSource({"true, false", "false, true"})
    void aRequestContinuesIfThePeerRepliesToHeartbeats(boolean exclusive, boolean inRequest) throws Exception {
        try (var thread = Executors.newSingleThreadExecutor();
                EchoServer echo = new EchoServer();
                ClusterClient client = echo.client(echo.sockets, EchoServer.KEY);
                Proxy proxy = new Proxy(echo.port, inRequest, false)) {
            Future<RawDocument> reply = thread.submit(() -> echoLarge(client, proxy, exclusive));
            assertThat(proxy.messagesDuringStall.tryAcquire(12, 60, TimeUnit.SECONDS))
                    .isTrue();
            proxy.resumed.complete(true);
            assertThat(reply.get(30, TimeUnit.SECONDS).size()).isGreaterThan(LARGE.size());
        }
    }

    @Test
    void heartbeatsBypassLargeRequestsOnAllSharedConnections() throws Exception {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor();
                EchoServer echo = new EchoServer();
                ClusterClient client = echo.client(echo.sockets, EchoServer.KEY);
                Proxy proxy = new Proxy(echo.port, true, false)) {
            List<Future<RawDocument>> replies = new ArrayList<>();
            for (int i = 0; i < ClientLimits.DEFAULT.connectionsPerPeer(); i++) {
                replies.add(threads.submit(() -> echoLarge(client, proxy, false)));
                assertThat(proxy.stalledConnections.tryAcquire(30, TimeUnit.SECONDS))
                        .isTrue();
            }
            proxy.messagesDuringStall.drainPermits();
            assertThat(proxy.messagesDuringStall.tryAcquire(16, 60, TimeUnit.SECONDS))
                    .isTrue();
            proxy.resumed.complete(true);
            for (Future<RawDocument> reply : replies) {
                assertThat(reply.get(30, TimeUnit.SECONDS).size()).isGreaterThan(LARGE.size());
            }
        }
    }

    private static RawDocument echoLarge(ClusterClient client, Proxy proxy, boolean exclusive) {
        String address = "127.0.0.1:" + proxy.listener.getLocalPort();
        while (exclusive && !ClusterClientTest.isAnsweredByReader(client, address)) {
            Thread.onSpinWait();
        }
        return client.run(address, "db", LARGE, EchoServer.operation(120_000));
    }

    /** Stalls a connection, or all of them, once a large message has started on it in the given direction. */
    private static final class Proxy implements AutoCloseable {
        final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        final Semaphore messagesDuringStall = new Semaphore(0);
        final Semaphore stalledConnections = new Semaphore(0);
        private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
        private final boolean stallsAll;
        private volatile boolean stalled;

        Proxy(int port, boolean inRequest, boolean stallsAll) throws IOException {
            this.stallsAll = stallsAll;
            Thread.startVirtualThread(() -> {
                try {
                    while (true) {
                        Socket client = listener.accept();
                        sockets.add(client);
                        Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
                        sockets.add(server);
                        Thread.startVirtualThread(() -> forward(client, server, inRequest));
                        Thread.startVirtualThread(() -> forward(server, client, !inRequest));
                    }
                } catch (IOException closed) {
                    // The test has ended.
                }
            });
        }

        private void forward(Socket from, Socket to, boolean stalls) {
            byte[] buffer = new byte[8192];
            try {
                for (int read; (read = from.getInputStream().read(buffer)) > 0; ) {
                    if (stalled && stallsAll) {
                        return;
                    }
                    to.getOutputStream().write(buffer, 0, read);
                    if (stalled) {
                        messagesDuringStall.release();
                    }
                    if (stalls && read == buffer.length) {
                        stalled = true;
                        stalledConnections.release();
                        var _ = resumed.join();
                    }
                }
            } catch (IOException closed) {
                // The client has given up, or the test has ended.
            }
        }

        @Override
        public void close() throws IOException {
            resumed.complete(true);
            listener.close();
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }
}
