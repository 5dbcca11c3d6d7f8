package io.ostraka.wire.transport;

import static jdk.net.ExtendedSocketOptions.TCP_KEEPIDLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SocketLinkTest {
    @ParameterizedTest
    @CsvSource({"7200, 120", "30, 30"})
    void keepaliveStartsWithinTwoMinutes(int configured, int expected) throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
                Socket socket = new Socket(listener.getInetAddress(), listener.getLocalPort())) {
            assumeTrue(socket.supportedOptions().contains(TCP_KEEPIDLE));
            socket.setOption(TCP_KEEPIDLE, configured);
            try (var _ = new SocketLink(socket, FrameBounds.DEFAULT, Clock.SYSTEM, Optional.empty())) {
                assertThat(socket.getKeepAlive()).isTrue();
                assertThat(socket.getOption(TCP_KEEPIDLE)).isEqualTo(expected);
            }
        }
    }
}
