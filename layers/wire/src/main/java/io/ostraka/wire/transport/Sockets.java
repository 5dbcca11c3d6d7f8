package io.ostraka.wire.transport;

import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.wire.tls.Tls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The one place where sockets are made. */
public final class Sockets implements Transport {
    private static final Logger LOG = LoggerFactory.getLogger(Sockets.class);
    private static final int BACKLOG = 1024;

    private final FrameBounds bounds;
    private final Clock clock;
    private final Optional<Tls> tls;

    public Sockets(FrameBounds bounds, Clock clock) {
        this(bounds, clock, Optional.empty());
    }

    public Sockets(FrameBounds bounds, Clock clock, Optional<Tls> tls) {
        this.tls = tls;
        this.bounds = bounds;
        this.clock = clock;
    }

    @Override
    public Link connect(String address, Duration within) throws IOException {
        int colon = address.lastIndexOf(':');
        if (colon <= 0) {
            throw new IOException("'" + address + "' is not an address of the form host:port");
        }
        int port;
        try {
            port = Integer.parseInt(address, colon + 1, address.length(), 10);
        } catch (NumberFormatException bad) {
            throw new IOException("'" + address + "' has no port number", bad);
        }
        if (port < 0 || port > HostAddresses.MAX_PORT) {
            throw new IOException("'" + address + "' has a port number out of range");
        }
        Socket socket = new Socket();
        try {
            int timeoutMillis = Math.clamp(within.toMillis(), 1, Integer.MAX_VALUE);
            socket.connect(new InetSocketAddress(bareHost(HostAddresses.target(address)), port), timeoutMillis);
            SocketLink link = new SocketLink(socket, bounds, clock, tls);
            link.negotiateAsClient(bareHost(HostAddresses.origin(address)), (int) Timeouts.HANDSHAKE.millis());
            return link;
        } catch (IOException | RuntimeException failed) {
            socket.close();
            throw failed;
        }
    }

    private static String bareHost(String address) {
        return HostAddresses.host(address).replace("[", "").replace("]", "");
    }

    /**
     * Listens.
     *
     * @param host a name or address of this machine
     * @param port 0 for any free one
     */
    public Acceptor listen(String host, int port) throws IOException {
        ServerSocket socket = new ServerSocket();
        try {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getByName(host), port), BACKLOG);
            return new Listening(socket);
        } catch (IOException | RuntimeException failed) {
            socket.close();
            throw failed;
        }
    }

    private final class Listening implements Acceptor {
        private final ServerSocket socket;

        private Listening(ServerSocket socket) {
            this.socket = socket;
        }

        @Override
        public Link accept() throws IOException {
            Socket accepted = socket.accept();
            try {
                return new SocketLink(accepted, bounds, clock, tls);
            } catch (IOException failed) {
                accepted.close();
                throw failed;
            }
        }

        @Override
        public int port() {
            return socket.getLocalPort();
        }

        @Override
        public boolean isClosed() {
            return socket.isClosed();
        }

        @Override
        public void close() {
            try {
                socket.close();
            } catch (IOException failed) {
                LOG.debug("closing the listener failed", failed);
            }
        }
    }
}
