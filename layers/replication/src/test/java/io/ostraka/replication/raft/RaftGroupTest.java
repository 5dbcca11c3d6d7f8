package io.ostraka.replication.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.file.Directories;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.replication.Fate;
import io.ostraka.replication.Leadership;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ReplicationLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
class RaftGroupTest {
    private static final UUID INCARNATION = new UUID(7, 7);
    /** Longer than a busy machine keeps a thread waiting: who leads, leads until a test ends it. */
    private static final RaftTimes TIMES = new RaftTimes(3_000, 6_000, 50, 150, 10_000, 8_000);

    private static final long PATIENCE_SECONDS = 60;
    private static final long POLL_NANOS = 20_000_000;

    /** One member with its files. */
    private final class Node {
        final UUID id;
        final Path folder;
        FileState state;
        RaftGroup group;

        Node(int number) {
            id = new UUID(1, number);
            folder = temporary.resolve("member" + number);
            assertThat(folder.toFile().mkdirs()).isTrue();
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
                    new RaftLimits(1_000_000, checkpointBytes, kept, (long) kept << 20, 4 << 20),
                    Clock.SYSTEM,
                    Ids.system());
        }

        void create(List<RaftMember> members) {
            group = RaftGroup.create(settings(), INCARNATION, members);
            watch();
        }

        /** As after a kill: what the state has not written is lost, and comes from the log. */
        void reopen() {
            state = new FileState(folder);
            group = RaftGroup.reopen(settings(), INCARNATION);
            watch();
        }

        private void watch() {
            nodes.put(id, this);
            group.watch(RaftGroupTest.this::wake);
        }

        void stop() {
            nodes.remove(id);
            group.close();
        }
    }

    @TempDir
    Path temporary;

    private final Map<UUID, Node> nodes = new ConcurrentHashMap<>();
    private int kept = 10_000;
    private RaftTimes times = TIMES;
    private volatile long electionTimeout;
    private volatile DirectTransport.Delivery intercept = (_, request) -> request;
    private long checkpointBytes = 1L << 40;
    private final Set<UUID> cut = ConcurrentHashMap.newKeySet();

    private final Map<UUID, UUID> strangers = new ConcurrentHashMap<>();
    private final List<byte[]> answersOfStrangers = new CopyOnWriteArrayList<>();

    private byte[] call(UUID from, UUID to, byte[] request) throws IOException {
        UUID stranger = strangers.get(to);
        if (stranger != null) {
            answersOfStrangers.add(nodes.get(stranger).group.answer(request));
            return answersOfStrangers.getLast();
        }
        Node there = nodes.get(to);
        if (there == null || cut.contains(from) || cut.contains(to)) {
            throw new IOException("unreachable");
        }
        return there.group.answer(request);
    }

    private synchronized void wake() {
        notifyAll();
    }

    /** Waits for something that changes when a group tells, or when the given pause is over. */
    private synchronized void until(BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime()).as("in time").isLessThan(end);
            wait(20);
        }
    }

    private Node leader(List<Node> among) throws InterruptedException {
        until(() -> among.stream().anyMatch(node -> node.group.leadership().isPresent()));
        return among.stream()
                .filter(node -> node.group.leadership().isPresent())
                .findFirst()
                .orElseThrow();
    }

    private static Leadership leadership(Node node) {
        return node.group.leadership().orElseThrow();
    }

    private static void write(Node leader, String text) throws Exception {
        assertThat(leader.group
                        .propose(leadership(leader), text.getBytes(UTF_8))
                        .get(PATIENCE_SECONDS, TimeUnit.SECONDS))
                .isInstanceOf(Fate.Applied.class);
    }

    private List<Node> three() throws InterruptedException {
        List<Node> all = List.of(new Node(1), new Node(2), new Node(3));
        List<RaftMember> members = all.stream().map(Node::member).toList();
        all.forEach(node -> node.create(members));
        // Ratis ignores the vote of a member whose log is empty, so a failover needs an entry on each.
        until(() -> all.stream().allMatch(node -> node.state.applied().term() > 0));
        return all;
    }

    @AfterEach
    void stopAll() {
        nodes.values().forEach(node -> node.group.close());
    }

    @Test
    void whatIsAppliedOnTheLeaderIsAppliedEverywhere() throws Exception {
        List<Node> all = three();
        Node leader = leader(all);
        List<CompletableFuture<Fate>> fates = new ArrayList<>();
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            texts.add("write " + i);
            fates.add(leader.group.propose(leadership(leader), texts.getLast().getBytes(UTF_8)));
        }
        for (int i = 0; i < fates.size(); i++) {
            Fate.Applied applied = (Fate.Applied) fates.get(i).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
            assertThat(applied.results()).containsExactly((long) texts.get(i).length());
        }
        until(() -> all.stream().allMatch(node -> node.state.texts().size() == 1000));
        all.forEach(node -> assertThat(node.state.texts()).isEqualTo(texts));
    }

    @Test
    void heartbeatsPassEntriesThatAreStillInTransit() throws Exception {
        Node leader = leader(three());
        CompletableFuture<Boolean> arrived = new CompletableFuture<>();
        AtomicInteger inTransit = new AtomicInteger();
        AtomicInteger heartbeats = new AtomicInteger();
        intercept = (_, request) -> {
            if (request.length > 10_000) {
                inTransit.incrementAndGet();
                arrived.join();
            } else if (inTransit.get() >= 2 && heartbeats.incrementAndGet() == 6) {
                arrived.complete(true);
            }
            return request;
        };
        write(leader, "x".repeat(100_000));
        assertThat(heartbeats).hasValueGreaterThanOrEqualTo(6);
    }

    @Test
    void aConfiguredTimeoutOutlastsAPartitionAndCanBeLowered() throws Exception {
        times = RaftTimes.DEFAULT;
        electionTimeout = 600_000;
        List<Node> all = three();
        Node leader = leader(all);
        write(leader, "before");
        Leadership term = leadership(leader);
        AtomicInteger lost = new AtomicInteger();
        intercept = (_, request) -> {
            lost.incrementAndGet();
            return request;
        };
        cut.add(leader.id);
        // At most 40 requests a second are retried, so this passes each of Ratis's own timeouts.
        until(() -> lost.get() > 130);
        assertThat(term.isOver()).isFalse();
        assertThat(all).allMatch(node -> node.group.term() == term.term());
        electionTimeout = 1;
        until(() -> term.isOver() && all.stream().anyMatch(node -> node.group.term() > term.term()));
    }

    @Test
    void anInterruptedCheckpointTransferKeepsItsCompleteTables() throws Exception {
        kept = 0;
        Queue<String> delivered = new ConcurrentLinkedQueue<>();
        AtomicBoolean damaged = new AtomicBoolean();
        Set<String> broken = ConcurrentHashMap.newKeySet();
        intercept = (member, request) -> {
            if (request[0] == RaftMessages.RESUME && delivered.size() == 2 && !damaged.getAndSet(true)) {
                Files.writeString(
                        Directories.list(file(nodes.get(member), "received"), ".*")
                                .getFirst(),
                        "");
            }
            if (request[0] == RaftMessages.SNAPSHOT) {
                var chunk = InstallSnapshotRequestProto.parseFrom(RaftMessages.body(request))
                        .getSnapshotChunk();
                String file = chunk.getFileChunks(0).getFilename();
                if (broken.contains(chunk.getRequestId()) || (broken.isEmpty() && delivered.size() == 2)) {
                    broken.add(chunk.getRequestId());
                    throw new IOException("connection reset");
                }
                if (file.endsWith(".sst")) {
                    delivered.add(file);
                }
            }
            return request;
        };
        assertThat(restoresOfAMemberThatWasAway()).isOne();
        assertThat(broken).hasSize(1);
        assertThat(delivered).as("only the damaged table is sent twice").hasSize(FileState.TABLES.size() + 1);
    }

    @Test
    void aLargeProposalComesInPartsAndWhole() throws Exception {
        List<Node> all = three();
        String large = "x".repeat(5 << 20);
        write(leader(all), large);
        until(() -> all.stream().allMatch(node -> node.state.texts().equals(List.of(large))));
    }

    @Test
    void replayAppliesEntriesThatAreNotKnownToBeCommitted() throws Exception {
        Node survivor = leader(three());
        String large = "x".repeat(5 << 20);
        write(survivor, large);
        cut.add(survivor.id);
        CompletableFuture<Fate> tail = survivor.group.propose(leadership(survivor), "uncommitted".getBytes(UTF_8));
        until(() -> survivor.group.leadership().isEmpty());
        assertThat(tail).isNotDone();
        survivor.stop();
        assertThat(survivor.state.texts()).hasSize(1);
        for (FileState state : List.of(survivor.state, survivor.state, new FileState(survivor.folder))) {
            LogReplay.run(survivor.settings().folder().resolve(INCARNATION.toString()), INCARNATION, state);
            assertThat(state.texts()).containsExactly(large, "uncommitted");
        }
    }

    @Test
    void whenTheLeaderStopsAnotherLeadsAndNothingIsLost() throws Exception {
        List<Node> all = three();
        Node first = leader(all);
        write(first, "before");
        CountDownLatch over = new CountDownLatch(1);
        leadership(first).whenOver(over::countDown);
        first.stop();
        assertThat(over.await(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
        List<Node> rest = all.stream().filter(node -> node != first).toList();
        Node second = leader(rest);
        write(second, "after");
        first.reopen();
        until(() -> first.state.texts().equals(List.of("before", "after")));
        assertThat(leadership(second).term()).isGreaterThan(1);
    }

    @Test
    void whatALeaderThatIsCutOffProposesIsVoid() throws Exception {
        List<Node> all = three();
        Node first = leader(all);
        write(first, "before");
        cut.add(first.id);
        CompletableFuture<Fate> lost = first.group.propose(leadership(first), "lost".getBytes(UTF_8));
        Node second = leader(all.stream().filter(node -> node != first).toList());
        write(second, "after");
        until(() -> first.group.leadership().isEmpty());
        assertThat(lost)
                .as("it may still be in the log of a majority, for all this member knows")
                .isNotDone();
        cut.clear();
        assertThat(lost.get(PATIENCE_SECONDS, TimeUnit.SECONDS)).isEqualTo(new Fate.Void());
        until(() -> first.state.texts().equals(List.of("before", "after")));
    }

    /** What one member has on its disk must not count for two. */
    @Test
    void aMemberAtTheAddressOfAnotherDoesNotAnswerForIt() throws Exception {
        List<Node> all = three();
        Node leader = leader(all);
        List<Node> others = all.stream().filter(node -> node != leader).toList();
        others.getFirst().stop();
        strangers.put(others.getFirst().id, others.getLast().id);
        write(leader, "one");
        until(() -> answersOfStrangers.size() > 2);
        assertThat(answersOfStrangers)
                .allSatisfy(answer -> assertThat(new String(answer, UTF_8)).contains("not " + others.getFirst().id));
        strangers.clear();
    }

    @Test
    void aGroupOfOneGrowsWhileItServes() throws Exception {
        Node first = new Node(1);
        first.create(List.of(first.member()));
        leader(List.of(first));
        for (int i = 0; i < 100; i++) {
            write(first, "write " + i);
        }
        Node second = new Node(2);
        second.create(List.of());
        first.group.setMembers(List.of(first.member(), second.member())).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        Node third = new Node(3);
        third.create(List.of());
        first.group
                .setMembers(List.of(first.member(), second.member(), third.member()))
                .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        write(first, "last");
        until(() -> third.state.texts().size() == 101);
        assertThat(third.state.texts()).isEqualTo(first.state.texts());
        assertThat(third.group.members()).hasSize(3);
        first.group
                .transfer(Optional.of(third.id), 5000)
                .handle((_, _) -> null)
                .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        first.stop();
        write(leader(List.of(second, third)), "without the first");
    }

    @Test
    void aStateThatHadNoLogIsTheFirstCheckpoint() throws Exception {
        Node first = new Node(1);
        first.state.moveTo(new LogPosition(new UUID(3, 3), 4, 10_000));
        first.state.apply(List.of(new io.ostraka.replication.LogEntry(
                new LogPosition(new UUID(3, 3), 4, 10_001), 4, "of old".getBytes(UTF_8))));
        first.state.moveTo(RaftGroup.firstPosition(INCARNATION));
        first.create(List.of(first.member()));
        write(leader(List.of(first)), "first of the new log");
        Node second = new Node(2);
        second.create(List.of());
        first.group.setMembers(List.of(first.member(), second.member())).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        until(() -> second.state.texts().equals(List.of("of old", "first of the new log")));
    }

    @Test
    void aMemberFarBehindIsFilledByACheckpoint() throws Exception {
        kept = 0;
        assertThat(restoresOfAMemberThatWasAway()).isEqualTo(1);
    }

    @Test
    void aMemberWhoseEntriesAreStillThereReplaysThem() throws Exception {
        assertThat(restoresOfAMemberThatWasAway()).isZero();
    }

    @Test
    void writesCommitWhileACheckpointIsPrepared() throws Exception {
        checkpointBytes = 100_000;
        Node node = new Node(1);
        CompletableFuture<Void> preparing = new CompletableFuture<>();
        CompletableFuture<Void> prepared = new CompletableFuture<>();
        node.state.onPrepareSave(() -> {
            preparing.complete(null);
            prepared.join();
        });
        node.create(List.of(node.member()));
        try {
            write(leader(List.of(node)), "x".repeat(200_000));
            preparing.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
            write(node, "meanwhile");
            assertThat(node.state.saves()).isZero();
        } finally {
            prepared.complete(null);
        }
        until(() -> node.state.saves() == 1);
    }

    private int restoresOfAMemberThatWasAway() throws Exception {
        List<Node> all = three();
        Node leader = leader(all);
        Node away = all.stream().filter(node -> node != leader).findFirst().orElseThrow();
        away.stop();
        for (int i = 0; i < 50; i++) {
            List<CompletableFuture<Fate>> fates = new ArrayList<>();
            for (int j = 0; j < 20; j++) {
                fates.add(leader.group.propose(leadership(leader), ("x".repeat(60_000) + i + "," + j).getBytes(UTF_8)));
            }
            for (CompletableFuture<Fate> fate : fates) {
                assertThat(fate.get(PATIENCE_SECONDS, TimeUnit.SECONDS)).isInstanceOf(Fate.Applied.class);
            }
        }
        leader.group.save().get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        away.reopen();
        until(() -> {
            all.forEach(node -> assertThat(node.group.failure()).isEmpty());
            return away.state.texts().size() == 1000;
        });
        assertThat(away.state.texts()).isEqualTo(leader.state.texts());
        return away.state.restores();
    }

    @Test
    void aReopenedMemberSkipsWhatItsStateHolds() throws Exception {
        Node only = new Node(1);
        only.create(List.of(only.member()));
        write(leader(List.of(only)), "one");
        write(only, "two");
        only.state.write();
        write(only, "three");
        only.stop();
        only.reopen();
        leader(List.of(only));
        assertThat(only.state.texts()).isEqualTo(List.of("one", "two", "three"));
    }

    /** Also where nobody leads: what was read there before its end is there again. */
    @Test
    void aReopenedMemberShowsWhatItHasShown() throws Exception {
        List<Node> all = three();
        Node leader = leader(all);
        for (int i = 0; i < 300; i++) {
            write(leader, "write " + i);
        }
        Node follower = all.stream().filter(node -> node != leader).findFirst().orElseThrow();
        until(() -> follower.state.texts().size() == 300);
        all.forEach(Node::stop);
        follower.reopen();
        assertThat(follower.state.texts()).hasSizeGreaterThan(290); // the last ones it may not know to be decided
    }

    /** Ratis writes down who is in a group with its first entry, which comes with an election. */
    @Test
    void aGroupWhoseMakerStoppedBeforeItsFirstElectionIsLedByIt() throws Exception {
        Node only = new Node(1);
        only.create(List.of(only.member()));
        only.stop();
        only.reopen();
        write(leader(List.of(only)), "one");
        only.stop();
        only.reopen();
        leader(List.of(only));
        assertThat(only.state.texts()).isEqualTo(List.of("one"));
    }

    /** A flipped byte in the log is found at the start. */
    @Test
    void aDamagedLogIsFoundAtTheStart() throws Exception {
        Node only = new Node(1);
        only.create(List.of(only.member()));
        write(leader(List.of(only)), "one");
        write(only, "two");
        only.stop();
        Path file;
        try (Stream<Path> all = Files.walk(only.folder)) {
            file = all.filter(each -> each.getFileName().toString().startsWith("log_"))
                    .filter(Files::isRegularFile)
                    .findFirst()
                    .orElseThrow();
        }
        byte[] bytes = Files.readAllBytes(file);
        bytes[Math.min(60, bytes.length / 2)] ^= 0x10;
        Files.write(file, bytes);
        assertThatThrownBy(only::reopen)
                .isInstanceOf(RaftFailure.class)
                .hasMessageContaining("log_")
                .hasMessageContaining("checksum")
                .hasMessageContaining(only.folder.toString());
        nodes.remove(only.id);
    }

    /** One digit less in the file of term and vote would be a second vote in a term. */
    @Test
    void aDamagedVoteIsFoundAtTheStart() throws Exception {
        List<Node> all = List.of(new Node(1), new Node(2), new Node(3));
        for (Node node : all) {
            node.create(all.stream().map(Node::member).toList());
        }
        Node leader = leader(all);
        write(leader, "one");
        leader.stop();
        Path meta = file(leader, "raft-meta");
        String kept = Files.readString(meta);
        long term = leaderTerm(kept);
        Files.writeString(meta, kept.replace("term=" + term, "term=" + (term - 1)));
        assertDamaged(leader, "raft-meta");
        Files.writeString(
                meta, kept.replace(leader.id.toString(), UUID.randomUUID().toString()));
        assertDamaged(leader, "raft-meta");
        Files.writeString(meta, kept);
        Path votes = file(leader, "votes");
        byte[] bytes = Files.readAllBytes(votes);
        bytes[40] ^= 1;
        Files.write(votes, bytes);
        assertDamaged(leader, "votes");
        bytes[40] ^= 1;
        Files.write(votes, bytes);
        leader.reopen();
        write(leader(all), "two");
    }

    /** Neither a member that knows others than there are, nor one that knows none and waits for ever. */
    @Test
    void aDamagedConfigurationIsPutBack() throws Exception {
        kept = 0;
        Node only = new Node(1);
        only.create(List.of(only.member()));
        leader(List.of(only));
        for (int i = 0; i < 12; i++) {
            write(only, i + "x".repeat(1 << 20)); // several files of the log
        }
        only.group.save().get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        until(() -> !isThere(only, "log_0-"));
        Path conf = file(only, "raft-meta.conf");
        byte[] whole = Files.readAllBytes(conf);
        byte[] flipped = whole.clone();
        flipped[flipped.length / 2] ^= 1;
        for (byte[] damaged : List.of(flipped, new byte[] {1, 2, 3}, new byte[0])) {
            only.stop();
            Files.write(conf, damaged);
            only.reopen();
            assertThat(only.group.members()).isEqualTo(List.of(only.member()));
            write(leader(List.of(only)), "more");
        }
        only.stop();
        Files.delete(file(only, "configuration"));
        only.reopen();
        write(leader(List.of(only)), "with the one file left");
    }

    private static boolean isThere(Node node, String file) {
        try (Stream<Path> all = Files.walk(node.folder)) {
            return all.anyMatch(each -> each.getFileName().toString().startsWith(file));
        } catch (IOException | java.io.UncheckedIOException changing) {
            return true;
        }
    }

    private static long leaderTerm(String kept) {
        return kept.lines()
                .filter(line -> line.startsWith("term="))
                .mapToLong(line -> Long.parseLong(line.substring(5)))
                .findFirst()
                .orElseThrow();
    }

    private static Path file(Node node, String name) throws IOException {
        try (Stream<Path> all = Files.walk(node.folder)) {
            return all.filter(each -> each.getFileName().toString().equals(name))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private static void assertDamaged(Node node, String file) {
        assertThatThrownBy(node::reopen)
                .isInstanceOf(RaftFailure.class)
                .hasMessageContaining("checksum")
                .hasMessageContaining(file);
    }

    @Test
    void aMemberThatClosesWithAnUnwrittenEntryRepliesAndCatchesUpLater() throws Exception {
        Node leader = new Node(101);
        Node slow = new Node(102);
        leader.create(List.of(leader.member()));
        leader(List.of(leader));
        // Ratis calls this hook when a log's writer thread starts. No other test has this member's ID.
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        CodeInjectionForTesting.put(
                "SegmentedRaftLogWorker.runWorker",
                (member, _, _) -> slow.id.toString().equals(String.valueOf(member)) && released.join());
        slow.create(List.of());
        var added = leader.group.setMembers(List.of(leader.member(), slow.member()));
        until(() -> slow.group.logEnd().index() > 0);
        slow.stop();
        released.complete(true);
        until(() -> !slow.group.files().hasWriters());
        slow.reopen();
        added.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        write(leader, "after");
    }

    /** Starts a group whose log has a checkpoint, then two large entries, then its newest configuration. */
    private Node leaderElectedAfterItsCheckpoint() throws Exception {
        Node leader = new Node(1);
        leader.create(List.of(leader.member()));
        write(leader(List.of(leader)), "saved");
        leader.group.save().get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        write(leader, "x".repeat(2 << 20));
        leader.stop();
        leader.reopen();
        return leader(List.of(leader));
    }

    private static void setMembers(Node leader, RaftMember... members) throws Exception {
        leader.group.setMembers(List.of(members)).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void aDelayedCheckpointChunkKeepsTheNewerConfiguration() throws Exception {
        Node leader = leaderElectedAfterItsCheckpoint();
        CompletableFuture<byte[]> chunk = new CompletableFuture<>();
        intercept = (_, request) -> {
            if (request[0] == RaftMessages.SNAPSHOT) {
                chunk.complete(request);
            }
            return request;
        };
        Node added = new Node(2);
        added.create(List.of());
        setMembers(leader, leader.member(), added.member());
        var _ = added.group.answer(chunk.join());
        assertThat(added.group.members()).as("in the chunk's term").hasSize(2);
        leader.stop();
        leader.reopen();
        leader(List.of(leader, added));
        var _ = added.group.answer(chunk.join());
        assertThat(added.group.members()).as("in a later term").hasSize(2);
    }

    @Test
    void aMemberKeepsAConfigurationWhileItCatchesUpFromACheckpoint() throws Exception {
        Node leader = leaderElectedAfterItsCheckpoint();
        Node added = new Node(2);
        added.create(List.of());
        Set<Integer> sizes = ConcurrentHashMap.newKeySet();
        intercept = (_, request) -> {
            if (request[0] == RaftMessages.APPEND && request.length > 10_000) {
                sizes.add(added.group.members().size());
            }
            return request;
        };
        setMembers(leader, leader.member(), added.member());
        assertThat(sizes).isNotEmpty().doesNotContain(0);
    }

    @Test
    void aMemberGainsItsVoteWhileItsElectionTimerExpires() throws Exception {
        times = RaftTimes.DEFAULT;
        electionTimeout = 600_000;
        Node leader = new Node(201);
        Node promoted = new Node(202);
        RaftMember nonVoter = new RaftMember(promoted.id, promoted.id.toString(), 0, false);
        leader.create(List.of(leader.member()));
        promoted.create(List.of(leader.member(), nonVoter));
        setMembers(leader(List.of(leader)), leader.member(), nonVoter);
        until(promoted.group::isSettled);
        List<Thread> timers = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches(promoted.id + ".*FollowerState"))
                .toList();
        intercept = (_, request) -> {
            if (request[0] == RaftMessages.APPEND
                    && AppendEntriesRequestProto.parseFrom(RaftMessages.body(request)).getEntriesList().stream()
                            .map(LogEntryProto::getConfigurationEntry)
                            .anyMatch(next -> next.getPeersCount() == 2 && next.getOldPeersCount() == 0)) {
                synchronized (promoted.group.division()) {
                    while (timers.stream()
                            .anyMatch(timer -> timer.isAlive() && timer.getState() != Thread.State.BLOCKED)) {
                        LockSupport.parkNanos(POLL_NANOS);
                    }
                    var _ = promoted.group.answer(request);
                }
            }
            return request;
        };
        setMembers(leader, leader.member(), promoted.member());
        write(leader, "after");
    }

    @Test
    void aMemberClosesEvenIfItsStoreFailsMeanwhile() throws Exception {
        Node only = new Node(1);
        only.create(List.of(only.member()));
        leader(List.of(only));
        Thread closer = Thread.ofPlatform().daemon().unstarted(only::stop);
        only.state.onApply(() -> {
            closer.start();
            while (Thread.getAllStackTraces().values().stream()
                    .flatMap(Stream::of)
                    .noneMatch(frame -> frame.getMethodName().equals("stopAndJoin"))) {
                LockSupport.parkNanos(POLL_NANOS);
            }
            throw new IllegalStateException("The disk has failed");
        });
        CompletableFuture<Fate> fate = only.group.propose(leadership(only), "committed".getBytes(UTF_8));
        until(() -> closer.getState() == Thread.State.TERMINATED);
        assertThat(fate).isCompletedExceptionally();
        only.reopen();
        until(() -> only.state.texts().equals(List.of("committed")));
    }

    @Test
    void aMemberVotesForOneThatWasAddedInItsAbsence() throws Exception {
        List<Node> all = three();
        Node leader = leader(all);
        List<Node> others = all.stream().filter(node -> node != leader).toList();
        Node absent = others.getFirst();
        absent.stop();
        Node added = new Node(4);
        added.create(List.of());
        setMembers(leader, leader.member(), absent.member(), others.getLast().member(), added.member());
        setMembers(leader, leader.member(), absent.member(), added.member());
        until(added.group::isSettled);
        others.getLast().stop();
        leader.stop();
        absent.reopen();
        write(leader(List.of(absent, added)), "after");
    }

    @Test
    void aMemberThatMissedItsPromotionVotes() throws Exception {
        times = RaftTimes.DEFAULT;
        Node leader = new Node(1);
        Node second = new Node(2);
        Node absent = new Node(3);
        RaftMember nonVoter = new RaftMember(absent.id, absent.id.toString(), 0, false);
        electionTimeout = 600_000;
        leader.create(List.of(leader.member()));
        second.create(List.of());
        absent.create(List.of(leader.member(), second.member(), nonVoter));
        setMembers(leader(List.of(leader)), leader.member(), second.member(), nonVoter);
        write(leader, "before");
        until(() -> absent.state.texts().size() == 1);
        absent.stop();
        setMembers(leader, leader.member(), second.member(), absent.member());
        until(second.group::isSettled);
        leader.stop();
        electionTimeout = 1;
        absent.reopen();
        leader(List.of(second, absent));
    }

    @Test
    void aMemberDoesNotBothAcknowledgeAnEntryAndVoteForACandidateWithoutIt() throws Exception {
        List<Node> all = three();
        Node leader = leader(all);
        List<Node> others = all.stream().filter(node -> node != leader).toList();
        Node voter = others.getFirst();
        leader.group.withhold(true);
        others.getLast().group.withhold(true);
        CompletableFuture<Boolean> healed = new CompletableFuture<>();
        AtomicBoolean campaigning = new AtomicBoolean();
        intercept = (member, request) -> {
            campaigning.compareAndSet(false, request[0] == RaftMessages.VOTE && member.equals(others.getLast().id));
            healed.join();
            return request;
        };
        until(() -> campaigning.get() && voter.group.leader().isEmpty());
        var header = RaftRpcRequestProto.newBuilder()
                .setReplyId(voter.member().peer().getId().toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(RaftGroupId.valueOf(INCARNATION)));
        var end = voter.group.division().getRaftLog().getLastEntryTermIndex().toProto();
        byte[] append = RaftMessages.encode(
                RaftMessages.APPEND,
                AppendEntriesRequestProto.newBuilder()
                        .setServerRequest(header.setRequestorId(
                                leader.member().peer().getId().toByteString()))
                        .setLeaderTerm(end.getTerm())
                        .setPreviousLog(end)
                        .addEntries(LogProtoUtils.toLogEntryProto(0, end.getTerm(), end.getIndex() + 1))
                        .build());
        byte[] vote = RaftMessages.encode(
                RaftMessages.VOTE,
                RequestVoteRequestProto.newBuilder()
                        .setServerRequest(header.setRequestorId(
                                others.getLast().member().peer().getId().toByteString()))
                        .setCandidateTerm(end.getTerm() + 1)
                        .setCandidateLastEntry(end)
                        .build());
        // Ratis accepts the append, and stores its entry only when the voter's own election has ended.
        var appended = CompletableFuture.supplyAsync(() -> voter.group.answer(append), Thread::startVirtualThread);
        until(() -> appended.isDone() || voter.group.leader().isPresent());
        var voted = RequestVoteReplyProto.parseFrom(RaftMessages.checked(voter.group.answer(vote)));
        healed.complete(true);
        assertThat(AppendEntriesReplyProto.parseFrom(RaftMessages.checked(appended.join()))
                        .getServerReply()
                        .getSuccess())
                .isTrue();
        assertThat(voted.getServerReply().getSuccess()).as("vote granted").isFalse();
    }
}
