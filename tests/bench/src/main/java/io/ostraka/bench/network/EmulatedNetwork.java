package io.ostraka.bench.network;

import io.ostraka.bench.processes.ProcessCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;

/**
 * Connects network namespaces through links with delay, limited bandwidth and packet loss. It forwards the packets itself,
 * because many container kernels lack netem. This process must run in the first namespace.
 */
@NullMarked
final class EmulatedNetwork {
    static final int SITES = 3;

    /** As in netem. At 10 Mbit/s, a full queue adds over a second. */
    private static final long QUEUE_BYTES = 1_000 * 1_500;

    private static final int IPV4 = 4;
    private static final int LAST_DESTINATION_BYTE = 19;

    /** Each site has {@code megabits} per second for all that it sends. */
    record Link(double roundTripMillis, double megabits, double lossPercent) {
        long nanosFor(long bytes) {
            return (long) (bytes * 8_000 / megabits);
        }
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record Packet(byte[] bytes, long arrivalNanos) {}

    private final String prefix;
    private final Link link;
    private final List<TunDevice> devices = new ArrayList<>();

    /** Connects the existing namespaces whose names are {@code prefix} and a site's number. */
    EmulatedNetwork(String prefix, Link link) throws IOException {
        this.prefix = prefix;
        this.link = link;
        for (int site = 0; site < SITES; site++) {
            String device = "wan" + site;
            devices.add(new TunDevice(device));
            run(List.of("ip", "link", "set", device, "netns", prefix + site));
            run(List.of("ip", "-n", prefix + site, "address", "add", host(site).address() + "/24", "dev", device));
            run(List.of("ip", "-n", prefix + site, "link", "set", device, "up", "txqueuelen", "10000"));
            run(List.of("ip", "-n", prefix + site, "link", "set", "lo", "up"));
        }
        for (TunDevice device : devices) {
            BlockingQueue<Packet> queue = new LinkedBlockingQueue<>();
            Thread.ofPlatform().daemon().start(() -> accept(device, queue));
            Thread.ofPlatform().daemon().start(() -> deliver(queue));
        }
    }

    ProcessCluster.Host host(int site) {
        return new ProcessCluster.Host(
                "192.0.2." + (site % SITES + 1), List.of("ip", "netns", "exec", prefix + site % SITES));
    }

    static void run(List<String> command) throws IOException {
        if (new ProcessBuilder(command).inheritIO().start().onExit().join().exitValue() != 0) {
            throw new IOException("Failed: " + String.join(" ", command));
        }
    }

    private void accept(TunDevice from, BlockingQueue<Packet> queue) {
        SplittableRandom random = new SplittableRandom(devices.indexOf(from));
        long busyUntil = System.nanoTime();
        for (byte[] packet = from.read(); packet.length > 0; packet = from.read()) {
            long now = System.nanoTime();
            if (packet[0] >> 4 == IPV4
                    && random.nextDouble(100) >= link.lossPercent()
                    && busyUntil - now < link.nanosFor(QUEUE_BYTES)) {
                busyUntil = Math.max(busyUntil, now) + link.nanosFor(packet.length);
                queue.add(new Packet(packet, busyUntil + (long) (link.roundTripMillis() * 500_000)));
            }
        }
    }

    private void deliver(BlockingQueue<Packet> queue) {
        try {
            while (true) {
                Packet packet = queue.take();
                while (packet.arrivalNanos() > System.nanoTime()) {
                    LockSupport.parkNanos(packet.arrivalNanos() - System.nanoTime());
                }
                int site = packet.bytes()[LAST_DESTINATION_BYTE] - 1;
                if (site >= 0 && site < SITES) {
                    devices.get(site).write(packet.bytes());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
