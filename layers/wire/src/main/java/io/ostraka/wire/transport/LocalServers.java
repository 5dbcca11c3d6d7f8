package io.ostraka.wire.transport;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The members of one host, by address. They share the cluster's key, so they may call each other directly. Thread-safe. */
@NullMarked
public final class LocalServers {
    private final Map<String, LocalServer> servers = new ConcurrentHashMap<>();

    public void add(String address, LocalServer server) {
        servers.put(address, server);
    }

    public void remove(String address, LocalServer server) {
        servers.remove(address, server);
    }

    /** Returns a transport that offers these servers beside the connections of another. */
    public Transport beside(Transport connections) {
        return new Transport() {
            @Override
            public Link connect(String address, Duration within) throws IOException {
                return connections.connect(address, within);
            }

            @Override
            public @Nullable LocalServer local(String address) {
                return servers.get(address);
            }
        };
    }
}
