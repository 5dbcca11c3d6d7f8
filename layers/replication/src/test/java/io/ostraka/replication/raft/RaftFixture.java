package io.ostraka.replication.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.file.Directories;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.replication.Leadership;
import io.ostraka.replication.ProposalOutcome;
import io.ostraka.replication.ReplicationLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Runs the members of a Raft group in one JVM, with a network that tests can partition and intercept. */
abstract class RaftFixture {
    static final UUID INCARNATION = new UUID(7, 7);
    /** Long enough that a busy machine causes no election. */
    static final RaftTimes TIMES = new RaftTimes(3_000, 6_000, 50, 150, 10_000, 8_000);

    static final long PATIENCE_SECONDS = 60;
    static final long POLL_NANOS = 20_000_000;

    /** One member with its files. */
    final class Node {
        final UUID id;
        final Path folder;
        FileState state;
        RaftGroup group;

        Node(int number) {
            // Ratis must not take the comma for a separator.
            this(number, temporary.resolve("member, " + number));
            assertThat(folder.toFile().mkdirs()).isTrue();
        }

        Node(int number, Path folder) {
            id = new UUID(1, number);
            this.folder = folder;
            state = new FileState(folder);
        }

        RaftMember member() {
            return new RaftMember(id, id.toString(), 1, true);
        }

        RaftGroup.Settings settings() {
            RaftTransport transport = new DirectTransport((member, request) ->
                    call(id, member, nodes.containsKey(member) ? intercept.deliver(member, request) : request));
            return new RaftGroup.Settings(
                    "test" + id.getLeastSignificantBits(),
                    id,
                    folder.resolve("raft"),
                    state,
                    () -> new byte[0],
                    transport,
                    ReplicationLimits.DEFAULT,
                    times,
                    () -> electionTimeout,
                    member -> priorityZero.contains(member.id()) ? 0 : 1,
                    new RaftLimits(1_000_000, checkpointBytes, kept, (long) kept << 20, 4 << 20),
                    new BackgroundScheduler(Clock.SYSTEM),
                    Clock.SYSTEM,
                    Ids.system());
        }

        void create(List<RaftMember> members) {
            group = RaftGroup.create(settings(), INCARNATION, members);
            watch();
        }

        /** As after a power cut: what the state has not written is lost, and comes from the log. */
        void reopen() {
            reopen(new FileState(folder));
        }

        /** As after a kill: the state also knows how far it had applied the log. */
        void reopenAfterProcessCrash() {
            FileState recovered = new FileState(folder);
            recovered.setHighestApplied(state.applied());
            reopen(recovered);
        }

        private void reopen(FileState recovered) {
            state = recovered;
            group = RaftGroup.reopen(settings(), INCARNATION);
            watch();
        }

        private void watch() {
            nodes.put(id, this);
            group.watch(RaftFixture.this::wake);
        }

        /** Lists a subdirectory of the group's directory. */
        List<Path> list(String directory) {
            try {
                return Directories.list(folder.resolve("raft", INCARNATION.toString(), directory), ".*");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void stop() {
            nodes.remove(id);
            group.close();
        }
    }

    @TempDir
    Path temporary;

    final Map<UUID, Node> nodes = new ConcurrentHashMap<>();

    int kept = 10_000;
    RaftTimes times = TIMES;
    volatile long electionTimeout;
    volatile DirectTransport.Delivery intercept = (_, request) -> request;
    long checkpointBytes = 1L << 40;
    final Set<UUID> priorityZero = ConcurrentHashMap.newKeySet();
    final Set<UUID> cut = ConcurrentHashMap.newKeySet();

    volatile Set<UUID> brokenLink = Set.of();
    final Map<UUID, UUID> strangers = new ConcurrentHashMap<>();
    final List<byte[]> answersOfStrangers = new CopyOnWriteArrayList<>();

    private byte[] call(UUID from, UUID to, byte[] request) throws IOException {
        UUID stranger = strangers.get(to);
        if (stranger != null) {
            answersOfStrangers.add(nodes.get(stranger).group.answer(request));
            return answersOfStrangers.getLast();
        }
        Node there = nodes.get(to);
        if (there == null || cut.contains(from) || cut.contains(to) || brokenLink.containsAll(List.of(from, to))) {
            throw new IOException("unreachable");
        }
        return there.group.answer(request);
    }

    private synchronized void wake() {
        notifyAll();
    }

    /** Waits for a condition, checking it periodically and at each change of a group. */
    synchronized void until(BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime()).as("in time").isLessThan(end);
            wait(20);
        }
    }

    Node leader(List<Node> among) throws InterruptedException {
        until(() -> among.stream().anyMatch(node -> node.group.leadership().isPresent()));
        return among.stream()
                .filter(node -> node.group.leadership().isPresent())
                .findFirst()
                .orElseThrow();
    }

    static Leadership leadership(Node node) {
        return node.group.leadership().orElseThrow();
    }

    static void write(Node leader, String text) throws Exception {
        assertThat(leader.group
                        .propose(leadership(leader), text.getBytes(UTF_8))
                        .get(PATIENCE_SECONDS, TimeUnit.SECONDS))
                .isInstanceOf(ProposalOutcome.Applied.class);
    }

    List<Node> three() throws InterruptedException {
        List<Node> all = List.of(new Node(1), new Node(2), new Node(3));
        List<RaftMember> members = all.stream().map(Node::member).toList();
        all.forEach(node -> node.create(members));
        // Ratis ignores the vote of a member whose log is empty, so a failover needs an entry on each.
        until(() -> all.stream().allMatch(node -> node.state.applied().term() > 0));
        return all;
    }

    @AfterEach
    void stopAll() {
        // Closing a log takes up to a second.
        try (ExecutorService closers = Executors.newCachedThreadPool()) {
            nodes.values().stream()
                    .map(node -> CompletableFuture.runAsync(node.group::close, closers))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }
}
