package io.ostraka.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.client.ClientLimits;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.client.StartedCommand;
import io.ostraka.wire.transport.Acceptor;
import io.ostraka.wire.transport.Transport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The same over sockets and in memory. */
@Timeout(60)
class ClusterClientTest {
    private static Transport transport(EchoServer echo, String which) {
        return which.startsWith("memory") ? echo.memory : echo.sockets;
    }

    /** A client whose next request has a connection for itself, if the name says so. Those are made in the background. */
    private static ClusterClient client(EchoServer echo, String which) {
        ClusterClient client = echo.client(transport(echo, which), EchoServer.KEY);
        while (which.endsWith("alone") && !isAnsweredByReader(client, echo.address())) {
            Thread.onSpinWait();
        }
        return client;
    }

    static boolean isAnsweredByReader(ClusterClient client, String address) {
        return client.run(address, "db", EchoServer.bson("{echo: 1}"), EchoServer.operation(5000))
                .get("thread")
                .asString()
                .getValue()
                .startsWith("conn");
    }

    @ParameterizedTest
    @ValueSource(strings = {"socket", "memory", "socket alone", "memory alone"})
    void provesItsKeyAndIsOfTheCluster(String which) throws IOException {
        try (EchoServer echo = new EchoServer();
                ClusterClient client = client(echo, which)) {
            RawDocument answer =
                    client.run(echo.address(), "db", EchoServer.bson("{echo: 1}"), EchoServer.operation(5000));
            assertThat(answer.toBson().getBoolean("cluster").getValue()).isTrue();
            assertThat(client.run(echo.address(), "db", EchoServer.bson("{secret: 1}"), EchoServer.operation(5000)))
                    .isNotNull();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"socket", "memory"})
    void anotherKeyIsRefused(String which) throws IOException {
        try (EchoServer echo = new EchoServer();
                ClusterClient client = echo.client(transport(echo, which), ClusterKey.of("another"))) {
            assertThatThrownBy(() ->
                            client.run(echo.address(), "db", EchoServer.bson("{echo: 1}"), EchoServer.operation(5000)))
                    .isInstanceOfSatisfying(
                            CommandException.class,
                            error -> assertThat(error.code()).isEqualTo(ErrorCode.AUTHENTICATION_FAILED));
        }
    }

    @Test
    void manyThreadsThatAskAtOnceHaveTheirOwnAnswers() throws Exception {
        try (EchoServer echo = new EchoServer();
                ClusterClient client = client(echo, "socket alone");
                var threads = Executors.newFixedThreadPool(20)) {
            List<Future<Integer>> answers = new ArrayList<>();
            for (int i = 0; i < 2_000; i++) {
                RawDocument request = EchoServer.bson("{echo: " + i + "}");
                answers.add(threads.submit(() -> client.run(echo.address(), "db", request, EchoServer.operation(30_000))
                        .get("you")
                        .asDocument()
                        .getInt32("echo")
                        .getValue()));
            }
            for (int i = 0; i < answers.size(); i++) {
                assertThat(answers.get(i).get()).isEqualTo(i);
            }
            assertThat(echo.server.counters().current())
                    .isLessThanOrEqualTo(
                            ClientLimits.DEFAULT.connectionsPerPeer() + ClientLimits.DEFAULT.exclusivePerPeer());
        }
    }

    @Test
    void occasionalRequestsShareOneConnection() throws IOException {
        try (EchoServer echo = new EchoServer();
                ClusterClient client = client(echo, "socket")) {
            for (int i = 0; i < 20; i++) {
                assertThat(isAnsweredByReader(client, echo.address())).isFalse();
            }
            assertThat(client.connections().values())
                    .extracting(ClusterClient.Connections::created)
                    .containsExactly(1L);
        }
    }

    @Test
    void aPoolOfOneWorkerGoesOnWhileItWaits() throws Exception {
        try (EchoServer echo = new EchoServer();
                ClusterClient client = client(echo, "socket alone");
                ForkJoinPool pool = new ForkJoinPool(1)) {
            Future<RawDocument> waits = pool.submit(() ->
                    client.run(echo.address(), "db", EchoServer.bson("{wait: 'w'}"), EchoServer.operation(30_000)));
            echo.entered.acquire();
            Future<Boolean> opens = pool.submit(() -> echo.gates.get("w").complete(EchoServer.bson("{opened: 1}")));
            assertThat(waits.get().get("opened").asInt32().getValue()).isEqualTo(1);
            assertThat(opens.get()).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"socket", "memory"})
    void manyRequestsWaitOnTwoConnectionsAndAreAnsweredInAnyOrder(String which) throws Exception {
        int requests = 500;
        try (EchoServer echo = new EchoServer();
                ClusterClient client = echo.client(transport(echo, which), EchoServer.KEY);
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<RawDocument>> answers = new ArrayList<>();
            for (int i = 0; i < requests; i++) {
                RawDocument request = EchoServer.bson("{wait: 'g" + i + "'}");
                answers.add(
                        threads.submit(() -> client.run(echo.address(), "db", request, EchoServer.operation(30_000))));
                // The second connection is opened only once the first is busy.
                if (i == 0) {
                    echo.entered.acquire();
                }
            }
            echo.entered.acquire(requests - 1);
            assertThat(client.connections()).containsEntry(echo.address(), new ClusterClient.Connections(2, 0, 2, 0));
            for (int i = requests - 1; i >= 0; i--) {
                echo.gates
                        .computeIfAbsent("g" + i, _ -> new CompletableFuture<>())
                        .complete(EchoServer.bson("{i: " + i + "}"));
            }
            for (int i = 0; i < requests; i++) {
                assertThat(answers.get(i).get().get("i").asInt32().getValue()).isEqualTo(i);
            }
            assertThat(echo.server.counters().current()).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"socket", "memory", "socket alone", "memory alone"})
    void deadlinesEndTheWaitHereAndThere(String which) throws Exception {
        try (EchoServer echo = new EchoServer();
                ClusterClient client = client(echo, which)) {
            assertThatThrownBy(() ->
                            client.run(echo.address(), "db", EchoServer.bson("{wait: 'x'}"), EchoServer.operation(50)))
                    .isInstanceOfSatisfying(
                            CommandException.class,
                            error -> assertThat(error.code()).isEqualTo(ErrorCode.MAX_TIME_MS_EXPIRED));
            Operation killed = EchoServer.operation(30_000);
            Thread killer = Thread.startVirtualThread(() -> {
                // The first request may have expired before it arrived.
                while (!echo.gates.containsKey("y")) {
                    echo.entered.acquireUninterruptibly();
                }
                killed.kill(ErrorCode.INTERRUPTED.because("killed by the test"));
            });
            assertThatThrownBy(() -> client.run(echo.address(), "db", EchoServer.bson("{wait: 'y'}"), killed))
                    .hasMessage("killed by the test");
            killer.join();
            assertThat(echo.left.tryAcquire(echo.gates.size(), 10, TimeUnit.SECONDS))
                    .as("both have ended there")
                    .isTrue();
            assertThat(client.run(echo.address(), "db", EchoServer.bson("{echo: 1}"), EchoServer.operation(5000)))
                    .as("the connection goes on")
                    .isNotNull();
        }
    }

    @Test
    void aDeadlineDuringTheHandshakeIsNotANetworkError() throws Exception {
        try (EchoServer echo = new EchoServer();
                Acceptor silent = echo.sockets.listen("127.0.0.1", 0);
                ClusterClient client = echo.client(echo.sockets, EchoServer.KEY)) {
            assertThatThrownBy(() -> client.run(
                            "127.0.0.1:" + silent.port(),
                            "db",
                            EchoServer.bson("{echo: 1}"),
                            EchoServer.operation(200)))
                    .isInstanceOfSatisfying(
                            CommandException.class,
                            error -> assertThat(error.code()).isEqualTo(ErrorCode.MAX_TIME_MS_EXPIRED));
        }
    }

    @Test
    void requestsThatTimeOutShareOneHandshakeAndLetItContinue() throws Exception {
        try (EchoServer echo = new EchoServer();
                Acceptor silent = echo.sockets.listen("127.0.0.1", 0)) {
            AtomicInteger attempts = new AtomicInteger();
            Transport counting = (address, within) -> {
                attempts.incrementAndGet();
                return echo.sockets.connect(address, within);
            };
            String address = "127.0.0.1:" + silent.port();
            try (ClusterClient client = echo.client(counting, EchoServer.KEY)) {
                for (int i = 0; i < 10; i++) {
                    assertThatThrownBy(() ->
                                    client.run(address, "db", EchoServer.bson("{echo: 1}"), EchoServer.operation(10)))
                            .isInstanceOf(CommandException.class);
                }
                try (var accepted = silent.accept()) {
                    assertThat(accepted.receive()).isNotEmpty();
                    // A second attempt starts only if the first is overdue.
                    assertThat(attempts).hasValueBetween(1, 2);
                    assertThat(client.connections().get(address).refreshing()).isPositive();
                }
            }
        }
    }

    /** Returns a started command. Each miss adds an exclusive connection in the background. */
    private static StartedCommand start(ClusterClient client, EchoServer echo, String command) {
        while (true) {
            Optional<StartedCommand> started =
                    client.start(echo.address(), "db", EchoServer.bson(command), EchoServer.operation(30_000));
            if (started.isPresent()) {
                return started.get();
            }
            Thread.onSpinWait();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"socket alone", "memory alone"})
    void oneThreadKeepsSeveralCommandsInFlight(String which) throws Exception {
        try (EchoServer echo = new EchoServer();
                ClusterClient client = client(echo, which);
                StartedCommand slow = start(client, echo, "{wait: 'x'}");
                StartedCommand fast = start(client, echo, "{echo: 7}")) {
            echo.entered.acquire();
            assertThat(fast.succeedsWithin(TimeUnit.SECONDS.toNanos(30))).isTrue();
            assertThat(slow.succeedsWithin(1)).isFalse();
            assertThat(echo.gates.get("x").complete(EchoServer.bson("{n: 1}"))).isTrue();
            assertThat(ClusterClient.checked(slow.finish())).isNotNull();
            assertThat(fast.finish().get("you").asDocument().getInt32("echo").getValue())
                    .isEqualTo(7);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"socket alone", "memory alone"})
    void closingAStartedCommandCancelsIt(String which) throws Exception {
        try (EchoServer echo = new EchoServer();
                ClusterClient client = client(echo, which)) {
            StartedCommand started = start(client, echo, "{wait: 'x'}");
            echo.entered.acquire();
            started.close();
            assertThat(echo.left.tryAcquire(10, TimeUnit.SECONDS)).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"socket", "memory", "socket alone", "memory alone"})
    void aCursorThatOpensTooLateIsClosed(String which) throws Exception {
        try (EchoServer echo = new EchoServer();
                ClusterClient client = client(echo, which)) {
            Operation killed = EchoServer.operation(30_000);
            Thread killer = Thread.startVirtualThread(() -> {
                echo.entered.acquireUninterruptibly();
                killed.kill(ErrorCode.INTERRUPTED.because("killed by the test"));
            });
            assertThatThrownBy(() -> client.run(echo.address(), "db", EchoServer.bson("{late: 'z'}"), killed))
                    .hasMessage("killed by the test");
            killer.join();
            assertThat(echo.gates.get("z").complete(RawDocument.EMPTY)).isTrue();
            assertThat(echo.closedCursors.tryAcquire(10, TimeUnit.SECONDS)).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"socket", "memory", "socket alone", "memory alone"})
    void aClosedServerIsUnreachableAndErrorsKeepTheirCode(String which) throws IOException {
        EchoServer echo = new EchoServer();
        try (ClusterClient client = client(echo, which)) {
            assertThatThrownBy(() -> client.run(
                            echo.address(), "db", EchoServer.bson("{nothing: 1}"), EchoServer.operation(5000)))
                    .isInstanceOfSatisfying(
                            CommandException.class,
                            error -> assertThat(error.code()).isEqualTo(ErrorCode.COMMAND_NOT_FOUND));
            echo.close();
            assertThatThrownBy(() ->
                            client.run(echo.address(), "db", EchoServer.bson("{echo: 1}"), EchoServer.operation(5000)))
                    .isInstanceOfSatisfying(
                            CommandException.class,
                            error -> assertThat(error.code()).isEqualTo(ErrorCode.HOST_UNREACHABLE));
        }
    }
}
