package io.ostraka.server.process;

import io.ostraka.command.admin.Parameters;
import io.ostraka.wire.transport.Acceptor;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Sockets;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;

/** A router's second port, from {@code --setParameter loadBalancerPort}. Zero means none. */
@NullMarked
final class LoadBalancerPort {
    private static final int MAX_PORT = 65_535;
    private static final String NAME = "loadBalancerPort";

    private final ProcessSettings settings;
    private final int port;
    private final List<Acceptor> acceptors = new ArrayList<>();

    LoadBalancerPort(ProcessSettings settings) {
        this.settings = settings;
        String text = settings.parameters().others().getOrDefault(NAME, "0");
        port = text.matches("\\d{1,5}") ? Integer.parseInt(text) : -1;
        if (port < 0 || port > MAX_PORT || (port != 0 && port == settings.port())) {
            throw new StartRefused(
                    "--setParameter " + NAME + " takes a port number other than --port, not '" + text + "'.");
        }
    }

    List<Parameters.Parameter> withParameter(List<Parameters.Parameter> others) {
        return Stream.concat(others.stream(), Stream.of(Parameters.Parameter.fixed(NAME, new BsonInt32(port))))
                .toList();
    }

    void bind() {
        if (port == 0) {
            return;
        }
        Sockets sockets = new Sockets(
                FrameBounds.DEFAULT, settings.clock(), settings.security().tls());
        for (String host : settings.bindIps()) {
            try {
                acceptors.add(sockets.listen(host.equals("*") ? "0.0.0.0" : host, port));
            } catch (IOException e) {
                throw StartRefused.port(host, port, e);
            }
        }
    }

    /** Returns the bound listeners, which the caller serves or closes. */
    List<Acceptor> acceptors() {
        return acceptors;
    }
}
