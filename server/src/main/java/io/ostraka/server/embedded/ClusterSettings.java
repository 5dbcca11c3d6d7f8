package io.ostraka.server.embedded;

import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.StartRefused;
import io.ostraka.wire.transport.HostAddresses;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * What an embedded cluster is made of. Each {@code with} method gives a changed copy.
 *
 * @param shards how many shards
 * @param members members of each shard and of the config servers
 * @param routers how many routers
 * @param chunkMegabytes the chunk size, if it is to be set; otherwise what is set in the cluster
 * @param port of the first router, 0 for any; further routers, the config server and the shards have the ports after it
 * @param folder the data directory; empty for a temporary one, which is deleted when the cluster closes
 * @param bindIps addresses listened on
 * @param inMemory whether the cluster's processes reach each other without sockets
 * @param balancerIdle pause between rounds of the balancer that found nothing to do
 * @param orphanDelay how long orphaned documents stay after a migration. Unless it is changed from the value in
 *     {@link #DEFAULT}, they stay for as long as the snapshot history needs them.
 * @param memoryBytes memory of the storage engines together, outside the heap
 * @param slowMillis operations that took longer are logged
 * @param authentication present if clients must authenticate
 * @param open whether the cluster may listen beyond loopback without access control
 */
public record ClusterSettings(
        int shards,
        int members,
        int routers,
        Optional<Integer> chunkMegabytes,
        int port,
        Optional<Path> folder,
        List<String> bindIps,
        boolean inMemory,
        Duration balancerIdle,
        Duration orphanDelay,
        long memoryBytes,
        int slowMillis,
        Optional<Authentication> authentication,
        boolean open) {
    /**
     * Access control with a user {@code root}.
     *
     * @param rootPassword empty to generate one at the first start
     */
    public record Authentication(Optional<String> rootPassword) {
        public Authentication {
            if (rootPassword.filter(String::isEmpty).isPresent()) {
                throw new IllegalArgumentException("The root password must not be empty.");
            }
        }

        /** Omits the password. */
        @Override
        public String toString() {
            return "Authentication";
        }
    }

    /** Members of a set, as many as may vote. */
    public static final int MAX_MEMBERS = 7;

    /** Shards in one JVM at the most. */
    public static final int MAX_SHARDS = 100;

    /** The smallest cluster that spreads: three shards, one router, any port, a temporary folder. */
    public static final ClusterSettings DEFAULT = new ClusterSettings(
            3,
            1,
            1,
            Optional.empty(),
            0,
            Optional.empty(),
            List.of("127.0.0.1"),
            true,
            Duration.ofSeconds(1),
            Duration.ofHours(1).plusNanos(1), // Differs from a fixed delay of an hour.
            256L << 20,
            100);

    public ClusterSettings {
        checkRange("shards", shards, 1, MAX_SHARDS);
        checkRange("members", members, 1, MAX_MEMBERS);
        checkRange("routers", routers, 1, Integer.MAX_VALUE);
        checkRange("port", port, 0, 65_535);
        chunkMegabytes.ifPresent(size -> checkRange("chunkMegabytes", size, 1, 1_024));
        checkRange("memoryBytes", memoryBytes, 1, Long.MAX_VALUE);
        checkDuration("balancerIdle", balancerIdle);
        checkDuration("orphanDelay", orphanDelay);
        bindIps = List.copyOf(Objects.requireNonNull(bindIps, "bindIps"));
    }

    private static void checkRange(String name, long value, long min, long max) {
        if (value < min || value > max) {
            String range = max >= Integer.MAX_VALUE ? "at least " + min : "from " + min + " to " + max;
            throw new IllegalArgumentException(name + " must be " + range + ", not " + value + ".");
        }
    }

    private static void checkDuration(String name, Duration value) {
        if (Objects.requireNonNull(value, name).isNegative()) {
            throw new IllegalArgumentException(name + " must not be negative, but is " + value + ".");
        }
    }

    /** Creates settings that need access control for any address other than loopback. */
    public ClusterSettings(
            int shards,
            int members,
            int routers,
            Optional<Integer> chunkMegabytes,
            int port,
            Optional<Path> folder,
            List<String> bindIps,
            boolean inMemory,
            Duration balancerIdle,
            Duration orphanDelay,
            long memoryBytes,
            int slowMillis,
            Optional<Authentication> authentication) {
        this(
                shards,
                members,
                routers,
                chunkMegabytes,
                port,
                folder,
                bindIps,
                inMemory,
                balancerIdle,
                orphanDelay,
                memoryBytes,
                slowMillis,
                authentication,
                false);
    }

    /** Creates settings without access control. */
    public ClusterSettings(
            int shards,
            int members,
            int routers,
            Optional<Integer> chunkMegabytes,
            int port,
            Optional<Path> folder,
            List<String> bindIps,
            boolean inMemory,
            Duration balancerIdle,
            Duration orphanDelay,
            long memoryBytes,
            int slowMillis) {
        this(
                shards,
                members,
                routers,
                chunkMegabytes,
                port,
                folder,
                bindIps,
                inMemory,
                balancerIdle,
                orphanDelay,
                memoryBytes,
                slowMillis,
                Optional.empty());
    }

    /** The fields one by one, for a copy that differs in some. */
    private static final class Copy {
        private int shards;
        private int members;
        private int routers;
        private Optional<Integer> chunkMegabytes;
        private int port;
        private Optional<Path> folder;
        private List<String> bindIps;
        private boolean inMemory;
        private Duration balancerIdle;
        private Duration orphanDelay;
        private long memoryBytes;
        private int slowMillis;
        private Optional<Authentication> authentication = Optional.empty();
        private boolean open;
    }

    private ClusterSettings with(Consumer<Copy> change) {
        Copy copy = new Copy();
        copy.shards = shards;
        copy.members = members;
        copy.routers = routers;
        copy.chunkMegabytes = chunkMegabytes;
        copy.port = port;
        copy.folder = folder;
        copy.bindIps = bindIps;
        copy.inMemory = inMemory;
        copy.balancerIdle = balancerIdle;
        copy.orphanDelay = orphanDelay;
        copy.memoryBytes = memoryBytes;
        copy.slowMillis = slowMillis;
        copy.authentication = authentication;
        copy.open = open;
        change.accept(copy);
        return new ClusterSettings(
                copy.shards,
                copy.members,
                copy.routers,
                copy.chunkMegabytes,
                copy.port,
                copy.folder,
                copy.bindIps,
                copy.inMemory,
                copy.balancerIdle,
                copy.orphanDelay,
                copy.memoryBytes,
                copy.slowMillis,
                copy.authentication,
                copy.open);
    }

    /** Sets the number of shards, 1 to 100. */
    public ClusterSettings withShards(int number) {
        return with(copy -> copy.shards = number);
    }

    /** @param number members of each shard and of the config servers, 1 to 7 */
    public ClusterSettings withMembers(int number) {
        return with(copy -> copy.members = number);
    }

    /** Sets the number of routers. */
    public ClusterSettings withRouters(int number) {
        return with(copy -> copy.routers = number);
    }

    /** @param megabytes 1 to 1024 */
    public ClusterSettings withChunkMegabytes(int megabytes) {
        return with(copy -> copy.chunkMegabytes = Optional.of(megabytes));
    }

    /** Sets the port of the first router, or 0 for free ports. */
    public ClusterSettings withPort(int number) {
        return with(copy -> copy.port = number);
    }

    /** Sets a data directory that is kept on close. */
    public ClusterSettings withFolder(Path path) {
        return with(copy -> copy.folder = Optional.of(Objects.requireNonNull(path, "path")));
    }

    /** Sets the addresses to listen on. Any but loopback needs {@code withAuthentication} or {@link #withoutAuthentication}. */
    public ClusterSettings withBindIps(List<String> addresses) {
        return with(copy -> copy.bindIps = addresses);
    }

    /** Sets whether internal traffic bypasses sockets. Data is always on disk. */
    public ClusterSettings withInMemory(boolean is) {
        return with(copy -> copy.inMemory = is);
    }

    /** Sets the pause between idle balancer rounds. */
    public ClusterSettings withBalancerIdle(Duration pause) {
        return with(copy -> copy.balancerIdle = pause);
    }

    long orphanDelayMillis() {
        return orphanDelay.equals(DEFAULT.orphanDelay)
                ? MemberProcess.Settings.DEFAULT_ORPHAN_DELAY
                : orphanDelay.toMillis();
    }

    /** Sets a fixed delay before orphaned documents are deleted. By default it follows the snapshot history. */
    public ClusterSettings withOrphanDelay(Duration delay) {
        return with(copy -> copy.orphanDelay = delay);
    }

    /** Sets the off-heap memory that the storage engines share. */
    public ClusterSettings withMemoryBytes(long bytes) {
        return with(copy -> copy.memoryBytes = bytes);
    }

    /** Sets the duration above which an operation is logged as slow. */
    public ClusterSettings withSlowMillis(int millis) {
        return with(copy -> copy.slowMillis = millis);
    }

    /**
     * Enables access control and generates a password for {@code root}. The password is not stored: connection strings
     * carry it only in the run that created the user.
     */
    public ClusterSettings withAuthentication() {
        return with(copy -> copy.authentication = Optional.of(new Authentication(Optional.empty())));
    }

    /** Enables access control, and sets the password of {@code root} unless the previous start was given the same one. */
    public ClusterSettings withAuthentication(String rootPassword) {
        return with(copy -> copy.authentication = Optional.of(new Authentication(Optional.of(rootPassword))));
    }

    /** Lets everyone in who can reach the cluster, also on addresses other than loopback. */
    public ClusterSettings withoutAuthentication() {
        return with(copy -> {
            copy.authentication = Optional.empty();
            copy.open = true;
        });
    }

    /** Throws {@link StartRefused} if other machines would get in although nobody asked for that. */
    void checkAddresses() {
        if (authentication.isEmpty() && !open) {
            HostAddresses.firstExposed(bindIps).ifPresent(address -> {
                throw new StartRefused("Cannot listen on " + address + " without access control. Use"
                        + " withAuthentication(), or withoutAuthentication() to let everyone in.");
            });
        }
    }
}
