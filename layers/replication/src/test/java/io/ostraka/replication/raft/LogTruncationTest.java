package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.replication.LogPosition;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@NullMarked
@Execution(ExecutionMode.CONCURRENT)
class LogTruncationTest extends RaftFixture {
    private Node start() throws Exception {
        Node node = new Node(1);
        node.create(List.of(node.member()));
        write(leader(List.of(node)), "first");
        until(node.group.log()::isIdle);
        return node;
    }

    private static void setMembers(Node leader, RaftMember... members) throws Exception {
        leader.group.membership().change(List.of(members)).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    }

    private static void writeDuringEachFlush(Node leader) {
        leader.state.beforeFlush(
                () -> leader.group.propose(leadership(leader), new byte[] {'m'}).join());
    }

    @Test
    void truncationTakesNoCheckpointAndLetsWritesCommit() throws Exception {
        checkpointBytes = 100_000;
        Node node = start();
        writeDuringEachFlush(node);
        write(node, "x".repeat(200_000));
        until(() -> !node.list("sm").isEmpty());
        assertThat(node.state.saves()).isZero();
        write(node, "last");
        node.stop();
        node.reopen();
        assertThat(leader(List.of(node)).state.texts()).hasSize(4).endsWith("m", "last");
    }

    @Test
    void aTruncatedLogNeedsItsStore() throws Exception {
        Node node = start();
        node.group.log().truncate();
        node.stop();
        assertThat(node.list("sm")).singleElement().asString().contains("flushed_");
        Files.delete(node.folder.resolve("state"));
        assertThatThrownBy(node::reopen).hasMessageContaining("db/ is missing or an older copy");
    }

    @Test
    void aCheckpointHasThePositionOfTheWritesDuringItsCreation() throws Exception {
        Node leader = start();
        leader.group.log().truncate();
        writeDuringEachFlush(leader);
        Node added = new Node(2);
        added.create(List.of());
        setMembers(leader, leader.member(), added.member());
        until(() -> added.state.texts().equals(List.of("first", "m")));
        assertThat(LogBase.of(added.list("sm").getFirst()).at().getIndex())
                .isEqualTo(added.state.applied().index());
        until(() -> leader.list("tmp").isEmpty());
    }

    @Test
    void aMemberThatFollowsTheLogDeletesTheTablesOfAnEarlierTransfer() throws Exception {
        Node leader = start();
        Node added = new Node(2);
        added.create(List.of());
        Path received = added.folder.resolve("raft", INCARNATION.toString(), "tmp", "received");
        Files.writeString(Files.createDirectories(received).resolve("1.sst"), "table");
        setMembers(leader, leader.member(), added.member());
        until(() -> Files.notExists(received));
        assertThat(added.state.restores()).isZero();
    }

    @Test
    @Tag("long")
    void aMemberThatIsAddedAgainCatchesUpFromTheLog() throws Exception {
        Node leader = start();
        Node other = new Node(2);
        other.create(List.of());
        setMembers(leader, leader.member(), other.member());
        until(() -> other.state.texts().contains("first"));
        other.group.elections().freeze(600_000);
        setMembers(leader, leader.member());
        write(leader, "missed");
        leader.group.log().truncate();
        setMembers(leader, leader.member(), other.member());
        until(() -> other.state.texts().contains("missed"));
        assertThat(leader.state.saves()).isZero();
    }

    @Test
    @Tag("long")
    void aRestartedLeaderSyncsTheFollowerThatItNeedsToCommit() throws Exception {
        kept = 0;
        List<Node> all = three();
        Node leader = leader(all);
        Node restarted = all.get((all.indexOf(leader) + 1) % all.size());
        Node behind = all.get((all.indexOf(leader) + 2) % all.size());
        behind.stop();
        for (int i = 0; i < 10; i++) {
            write(leader, "x".repeat(1 << 20));
        }
        until(() -> restarted.state.texts().size() == 10);
        restarted.group.log().truncate();
        write(leader, "last");
        until(() -> restarted.state.texts().contains("last"));
        leader.stop();
        restarted.stop();
        restarted.state.write();

        restarted.reopen();
        behind.reopen();
        until(() -> behind.state.texts().contains("last"));
        assertThat(behind.state.restores()).isOne();
    }

    @Test
    void aRestartDeletesTheOldestRetainedSegmentsUnread() throws IOException {
        Path log = Files.createDirectory(temporary.resolve("current"));
        Files.createDirectories(temporary.resolve("sm/flushed_1_20_0"));
        try (RandomAccessFile sparse =
                new RandomAccessFile(log.resolve("log_0-9").toFile(), "rw")) {
            sparse.setLength(2L << 30);
        }
        assertThat(LogRecovery.run(temporary, INCARNATION, new FileState(temporary)))
                .isEqualTo(20);
        assertThat(log).isEmptyDirectory();
    }

    @Test
    void noReplayStartsBetweenThePartsOfABatch() {
        ReplayPoints points = new ReplayPoints();
        points.reached(TermIndex.valueOf(1, 5));
        TermIndex begun = points.begin();
        points.beforeBatch(7, false);
        points.beforeBatch(8, true);
        assertThat(points.of(new LogPosition(INCARNATION, 1, 4), begun)).contains(begun);
        assertThat(points.of(new LogPosition(INCARNATION, 1, 7), begun)).isEmpty();
        assertThat(points.of(new LogPosition(INCARNATION, 1, 8), begun)).contains(TermIndex.valueOf(1, 8));
        assertThat(points.of(new LogPosition(INCARNATION, 1, 9), begun)).isEmpty();
    }
}
