package io.ostraka.acceptance.localities;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;

/**
 * Carries the IP packets between network namespaces, called sites, and delays or drops them. It does so through TUN devices because
 * many kernels lack netem. Site 0 is the namespace of this process, whose clients are near every other site. Thread-safe.
 */
@NullMarked
final class Network {
    static final int CLIENTS = 0;
    static final int SITES = 4;
    static final Duration ROUND_TRIP = Duration.ofMillis(20);

    private static final int ADDRESSES_PER_SITE = 10;
    private static final int IPV4_HEADER_BYTES = 20;

    private record Packet(Runnable delivery, long dueNanos) {}

    private final String prefix;
    private final Path directory;
    private final List<TunDevice> devices = new ArrayList<>();
    private final BlockingQueue<Packet> inFlight = new LinkedBlockingQueue<>();
    private final Set<Integer> isolated = ConcurrentHashMap.newKeySet();
    private final Set<Integer> down = ConcurrentHashMap.newKeySet();

    /** Connects the namespaces whose names are {@code prefix} and the number of a site. Commands write to {@code directory}. */
    Network(String prefix, Path directory) {
        this.directory = directory;
        this.prefix = prefix;
        for (int site = 0; site < SITES; site++) {
            String name = "site" + site;
            devices.add(new TunDevice(name));
            shell(CLIENTS, "ip link set " + name + " netns " + prefix + site);
            shell(site, String.format(Locale.ROOT, """
                    ip link set lo up
                    ip address add %2$s/24 dev %1$s
                    ip address add %3$s/24 dev %1$s
                    ip link set %1$s mtu %4$d txqueuelen 10000 up
                    """, name, address(site, 1), address(site, 2), TunDevice.MTU));
        }
        for (int site = 0; site < SITES; site++) {
            int from = site;
            Thread.ofPlatform().daemon().name("network-" + site).start(() -> forward(from));
        }
        Thread.ofPlatform().daemon().name("network-delay").start(this::deliverWhenDue);
    }

    /** Returns the address of machine 1 or 2 of a site. */
    static String address(int site, int machine) {
        return "192.0.2." + (site * ADDRESSES_PER_SITE + machine);
    }

    /** Starts a command in the namespace of a site. */
    Command start(int site, List<String> words) {
        List<String> entered = new ArrayList<>(List.of("ip", "netns", "exec", prefix + site));
        entered.addAll(words);
        return Command.start(directory, entered);
    }

    private String shell(int site, String script) {
        Command.Result result = start(site, List.of("bash", "-ec", script)).await();
        assertThat(result.exitCode()).as(result.output()).isZero();
        return result.output().strip();
    }

    /** Measures how long the other site takes to refuse a connection. */
    Duration roundTrip(int from, int to) {
        String micros = shell(from, String.format(Locale.ROOT, """
                start=${EPOCHREALTIME/[.,]}
                { : < /dev/tcp/%s/1; } 2> /dev/null || true
                echo $((${EPOCHREALTIME/[.,]} - start))
                """, address(to, 1)));
        return Duration.ofNanos(Long.parseLong(micros) * 1_000);
    }

    /** Drops the packets between a site and the other data centres. Clients still reach it. */
    void isolate(int site) {
        isolated.add(site);
    }

    /** Drops all packets of a site, so that no peer learns that its connections have closed. */
    void disconnect(int site) {
        down.add(site);
    }

    /** Ends both kinds of fault. */
    void reconnect(int site) {
        isolated.remove(site);
        down.remove(site);
    }

    private void forward(int from) {
        while (true) {
            byte[] packet = devices.get(from).take();
            if (packet.length < IPV4_HEADER_BYTES || packet[0] >> 4 != 4) {
                continue;
            }
            int to = Byte.toUnsignedInt(packet[IPV4_HEADER_BYTES - 1]) / ADDRESSES_PER_SITE;
            if (to >= SITES || to == from || down.contains(from) || down.contains(to)) {
                continue;
            }
            if (from == CLIENTS || to == CLIENTS) {
                devices.get(to).deliver(packet);
            } else if (!isolated.contains(from) && !isolated.contains(to)) {
                inFlight.add(new Packet(
                        () -> devices.get(to).deliver(packet), System.nanoTime() + ROUND_TRIP.toNanos() / 2));
            }
        }
    }

    private void deliverWhenDue() {
        try {
            while (true) {
                Packet packet = inFlight.take();
                while (packet.dueNanos() - System.nanoTime() > 0) {
                    LockSupport.parkNanos(packet.dueNanos() - System.nanoTime());
                }
                packet.delivery().run();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
