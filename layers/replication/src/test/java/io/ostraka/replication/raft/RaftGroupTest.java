package io.ostraka.replication.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.file.Directories;
import io.ostraka.replication.Leadership;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ProposalOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
class RaftGroupTest extends RaftFixture {
    @Test
    void whatIsAppliedOnTheLeaderIsAppliedEverywhere() throws Exception {
        List<Node> all = three();
        Node leader = leader(all);
        List<CompletableFuture<ProposalOutcome>> fates = new ArrayList<>();
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            texts.add("write " + i);
            fates.add(leader.group.propose(leadership(leader), texts.getLast().getBytes(UTF_8)));
        }
        for (int i = 0; i < fates.size(); i++) {
            ProposalOutcome.Applied applied =
                    (ProposalOutcome.Applied) fates.get(i).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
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
    @Tag("long")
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
        assertThat(all).allMatch(node -> node.group.elections().term() == term.term());
        electionTimeout = 1;
        until(() -> term.isOver()
                && all.stream().anyMatch(node -> node.group.elections().term() > term.term()));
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
        CompletableFuture<ProposalOutcome> tail =
                survivor.group.propose(leadership(survivor), "uncommitted".getBytes(UTF_8));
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
        CompletableFuture<ProposalOutcome> lost = first.group.propose(leadership(first), "lost".getBytes(UTF_8));
        Node second = leader(all.stream().filter(node -> node != first).toList());
        write(second, "after");
        until(() -> first.group.leadership().isEmpty());
        assertThat(lost)
                .as("it may still be in the log of a majority, for all this member knows")
                .isNotDone();
        cut.clear();
        assertThat(lost.get(PATIENCE_SECONDS, TimeUnit.SECONDS)).isEqualTo(new ProposalOutcome.Discarded());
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
        first.group
                .membership()
                .change(List.of(first.member(), second.member()))
                .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        Node third = new Node(3);
        third.create(List.of());
        first.group
                .membership()
                .change(List.of(first.member(), second.member(), third.member()))
                .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        write(first, "last");
        until(() -> third.state.texts().size() == 101);
        assertThat(third.state.texts()).isEqualTo(first.state.texts());
        assertThat(third.group.membership().members()).hasSize(3);
        first.group
                .elections()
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
        first.group
                .membership()
                .change(List.of(first.member(), second.member()))
                .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        until(() -> second.state.texts().equals(List.of("of old", "first of the new log")));
    }

    @Test
    @Tag("long")
    void aMemberFarBehindIsFilledByACheckpoint() throws Exception {
        kept = 0;
        assertThat(restoresOfAMemberThatWasAway()).isEqualTo(1);
    }

    @Test
    void aMemberWhoseEntriesAreStillThereReplaysThem() throws Exception {
        assertThat(restoresOfAMemberThatWasAway()).isZero();
    }

    @Test
    @Tag("long")
    void aLowDiskKeepsTheEndOfTheLogForAMemberThatRestarts() throws Exception {
        List<Node> all = three();
        Node leader = leader(all);
        Node restarted = all.stream().filter(node -> node != leader).findFirst().orElseThrow();
        String megabyte = "x".repeat(1 << 20);
        for (int i = 0; i < 12; i++) {
            write(leader, megabyte);
        }
        until(() -> restarted.state.texts().size() == 12);
        restarted.stop();
        for (int i = 0; i < 5; i++) {
            write(leader, megabyte);
        }
        Path oldest = leader.group.files().closedSegments().getFirst();
        leader.group.files().setDiskLow(true);
        assertThat(leader.group.files().excessSegments()).contains(oldest);
        leader.group.log().truncate();
        until(() -> !Files.exists(oldest));

        restarted.reopen();
        until(() -> restarted.state.texts().size() == 17);
        assertThat(restarted.state.restores()).isZero();
    }

    @Test
    @Tag("long")
    void aCheckpointThatFilledTheDiskMakesRoomForAnother() throws Exception {
        kept = 0;
        List<Node> all = new ArrayList<>(three());
        Node leader = leader(all);
        all.remove(leader);
        Node full = all.getFirst();
        Node other = all.getLast();
        full.stop();
        for (int i = 0; i < 10; i++) {
            write(leader, "x".repeat(1 << 20));
        }
        leader.group.log().truncate();
        write(leader, "last");
        until(() -> other.state.texts().size() == 11);
        other.group.log().truncate();
        Set<String> transfers = ConcurrentHashMap.newKeySet();
        intercept = (_, request) -> {
            if (request[0] == RaftMessages.SNAPSHOT) {
                var chunk = InstallSnapshotRequestProto.parseFrom(RaftMessages.body(request))
                        .getSnapshotChunk();
                transfers.add(chunk.getRequestId());
                if (transfers.size() == 1 && chunk.getRequestIndex() == 1) {
                    Path staged = file(full, "snapshot-" + chunk.getRequestId());
                    full.state.setFullWhile(_ -> Files.exists(staged));
                }
            }
            return request;
        };
        full.reopen();
        until(() -> transfers.size() > 1);
        // Gives the next leader's checkpoint another index.
        write(leader, "later");
        until(() -> other.state.texts().size() == 12);
        assertThat(full.state.texts()).isEmpty();

        leader.stop();
        until(() -> full.state.texts().size() == 12);
    }

    @Test
    @Tag("long")
    void membersThatRefusedALargeWriteElectALeader() throws Exception {
        List<Node> followers = new ArrayList<>(three());
        Node leader = leader(followers);
        followers.remove(leader);
        write(leader, "first");
        followers.forEach(node -> node.state.setFullWhile(extraBytes -> extraBytes > 0));
        var _ = leader.group.propose(leadership(leader), new byte[9 << 20]);
        until(() -> followers.stream().allMatch(node -> node.group.elections().isFrozen()));
        leader.stop();

        write(leader(followers), "last");
        until(() -> followers.stream().allMatch(node -> node.state.texts().equals(List.of("first", "last"))));
    }

    @Test
    @Tag("long")
    void aFollowerPausesBeforeSmallEntriesOutgrowItsDisk() throws Exception {
        List<Node> followers = new ArrayList<>(three());
        Node leader = leader(followers);
        followers.remove(leader);
        write(leader, "first");
        Node low = followers.getFirst();
        until(() -> low.state.texts().size() == 1);
        low.state.setFullWhile(_ -> true);
        for (int i = 0; i < 20; i++) {
            leader.group
                    .propose(leadership(leader), List.of(new byte[1]), 5 << 20)
                    .join();
        }
        CompletableFuture<Void> refused = new CompletableFuture<>();
        low.state.onApply(refused::join);
        try {
            low.state.setFullWhile(extraBytes -> extraBytes > 35 << 20 && refused.complete(null));
            until(refused::isDone);
        } finally {
            refused.complete(null);
        }
        until(() -> low.state.texts().size() == 21);
    }

    private int restoresOfAMemberThatWasAway() throws Exception {
        List<Node> all = three();
        Node leader = leader(all);
        Node away = all.stream().filter(node -> node != leader).findFirst().orElseThrow();
        away.stop();
        for (int i = 0; i < 15; i++) {
            List<CompletableFuture<ProposalOutcome>> fates = new ArrayList<>();
            for (int j = 0; j < 20; j++) {
                fates.add(leader.group.propose(leadership(leader), ("x".repeat(60_000) + i + "," + j).getBytes(UTF_8)));
            }
            for (CompletableFuture<ProposalOutcome> outcome : fates) {
                assertThat(outcome.get(PATIENCE_SECONDS, TimeUnit.SECONDS)).isInstanceOf(ProposalOutcome.Applied.class);
            }
        }
        leader.group.log().truncate();
        away.reopen();
        until(() -> {
            all.forEach(node -> assertThat(node.group.failure()).isEmpty());
            return away.state.texts().size() == 300;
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
        for (int i = 0; i < 50; i++) {
            write(leader, "write " + i);
        }
        Node follower = all.stream().filter(node -> node != leader).findFirst().orElseThrow();
        until(() -> follower.state.texts().size() == 50);
        all.forEach(Node::stop);
        follower.reopenAfterProcessCrash();
        assertThat(follower.state.texts()).hasSize(50);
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
        only.group.log().truncate();
        until(() -> !isThere(only, "log_0-"));
        Path conf = file(only, "raft-meta.conf");
        byte[] whole = Files.readAllBytes(conf);
        byte[] flipped = whole.clone();
        flipped[flipped.length / 2] ^= 1;
        for (byte[] damaged : List.of(flipped, new byte[] {1, 2, 3}, new byte[0])) {
            only.stop();
            Files.write(conf, damaged);
            only.reopen();
            assertThat(only.group.membership().members()).isEqualTo(List.of(only.member()));
            write(leader(List.of(only)), "more");
        }
        only.stop();
        Files.delete(file(only, "configuration"));
        only.reopen();
        write(leader(List.of(only)), "with the one file left");
    }

    @Test
    @Tag("long")
    void olderConfigurationFilesDoNotShrinkTheGroup() throws Exception {
        kept = 0;
        Node first = new Node(1);
        first.create(List.of(first.member()));
        write(leader(List.of(first)), "alone");
        byte[] ours = Files.readAllBytes(file(first, "configuration"));
        byte[] theirs = Files.readAllBytes(file(first, "raft-meta.conf"));
        Node second = new Node(2);
        second.create(List.of());
        first.group
                .membership()
                .change(List.of(first.member(), second.member()))
                .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        for (int i = 0; i < 12; i++) {
            write(first, i + "x".repeat(1 << 20));
        }
        first.group.log().truncate();
        until(() -> !isThere(first, "log_0-"));
        second.stop();
        for (boolean both : List.of(true, false)) {
            first.stop();
            Files.write(file(first, "configuration"), ours);
            if (both) {
                Files.write(file(first, "raft-meta.conf"), theirs);
            } else {
                Files.delete(file(first, "ostraka.configuration")); // Earlier releases do not write it.
            }
            first.reopen();
            assertThat(first.group.membership().members()).hasSize(2);
        }
    }

    @Test
    @Tag("long")
    void aFailedWriteKeepsTheStoredTermAndIsRetried() throws Exception {
        List<Node> all = List.of(new Node(1), new Node(2), new Node(3));
        for (Node node : all) {
            node.create(all.stream().map(Node::member).toList());
        }
        Node old = leader(all);
        write(old, "one");
        Node full = all.get((all.indexOf(old) + 1) % all.size());
        Path meta = file(full, "raft-meta");
        until(() -> full.state.applied().equals(old.state.applied()));
        String before = Files.readString(meta);
        Path obstacle = Files.createDirectory(meta.resolveSibling("raft-meta.new"));
        full.group.elections().freeze(600_000);
        old.stop();
        old.reopen();
        Node next = leader(all);
        write(next, "two");
        assertThat(meta).hasContent(before);
        Files.delete(obstacle);
        until(() -> full.state.applied().equals(next.state.applied()));
        assertThat(leaderTerm(Files.readString(meta))).isGreaterThan(leaderTerm(before));
    }

    @Test
    @Tag("long")
    void electionsResumeOnceTheCandidateCanStoreItsTerm() throws Exception {
        List<Node> all = List.of(new Node(1), new Node(2));
        for (Node node : all) {
            node.create(all.stream().map(Node::member).toList());
        }
        Node old = leader(all);
        write(old, "one");
        all.get(1 - all.indexOf(old)).group.elections().freeze(600_000);
        old.stop();
        Path obstacle = Files.createDirectory(file(old, "raft-meta").resolveSibling("raft-meta.new"));
        old.reopen();
        until(() -> old.group.files().term().hasFailed());
        Files.delete(obstacle);
        write(leader(all), "two");
    }

    @Test
    void aTermOlderThanTheDataIsRejected() throws Exception {
        Node only = new Node(1);
        only.create(List.of(only.member()));
        write(leader(List.of(only)), "one");
        only.stop();
        only.state.write();
        Files.delete(file(only, "votes"));
        Files.writeString(file(only, "raft-meta"), "term=0\nvotedFor=\n");
        assertThatThrownBy(only::reopen).hasMessageContainingAll("raft-meta", "older copy");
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
}
