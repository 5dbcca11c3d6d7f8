package io.ostraka.wire.transport;

import java.io.IOException;
import java.net.NoRouteToHostException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import org.jspecify.annotations.NullMarked;

/** Splits a network into sides that cannot reach each other. Adds no work per frame. Thread-safe. */
@NullMarked
public final class PartitionedNetwork {
    private record Route(String from, String to) {}

    private final Network network;
    private final Map<Link, Route> links = new WeakHashMap<>();
    private final Map<String, Integer> sides = new HashMap<>();
    private int lastSide;

    public PartitionedNetwork(Network network) {
        this.network = network;
    }

    /** Returns the network for one process, which is identified by the address that it listens on. */
    public Network newEndpoint() {
        return new Network() {
            private volatile String self = "";

            @Override
            public Acceptor listen(String address) throws IOException {
                self = address;
                return network.listen(address);
            }

            @Override
            public Link connect(String address, Duration within) throws IOException {
                return admit(network.connect(address, within), new Route(self, address));
            }
        };
    }

    private synchronized Link admit(Link link, Route route) throws IOException {
        if (!canReach(route.from(), route.to())) {
            link.close();
            throw new NoRouteToHostException("a network partition separates " + route.from() + " from " + route.to());
        }
        links.put(link, route);
        return link;
    }

    /** Moves the addresses to a new side and closes their connections to all other sides. */
    public synchronized void partition(Collection<String> addresses) {
        lastSide++;
        addresses.forEach(address -> sides.put(address, lastSide));
        links.forEach((link, route) -> {
            if (!canReach(route.from(), route.to())) {
                link.close();
            }
        });
    }

    public synchronized boolean canReach(String from, String to) {
        return Objects.equals(sides.get(from), sides.get(to));
    }

    public synchronized void heal() {
        sides.clear();
    }
}
