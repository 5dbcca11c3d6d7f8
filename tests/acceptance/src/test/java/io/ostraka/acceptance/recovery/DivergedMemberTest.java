package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.LocalMembers.documents;
import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.WriteConcern;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.core.file.Directories;
import io.ostraka.replicaset.MemberState;
import io.ostraka.server.process.MemberProcess.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows docs/runbooks/diverged-member.md after two of three members have lost acknowledged writes. */
@Timeout(180)
class DivergedMemberTest {
    @TempDir
    Path root;

    private final LocalMembers members = new LocalMembers();

    @AfterEach
    void close() {
        members.close();
    }

    private static Set<String> problems(Node node) {
        return node.admin()
                .run("{serverStatus: 1}")
                .getEmbedded(List.of("health", "problems"), Document.class)
                .keySet();
    }

    @Test
    void aDivergedMemberStopsAndIsResyncedButKeepsItsFiles() throws IOException {
        List<Node> nodes = members.replicaSet(Kind.ALONE, root, 3);
        Node witness = nodes.getLast();
        List<Node> forgetful = nodes.subList(0, 2);
        var everywhere = data(nodes.getFirst().client()).withWriteConcern(new WriteConcern(3));
        everywhere.insertMany(documents(0, 10, 10));
        Awaiting.await(() -> Files.exists(witness.directory().resolve("ostraka.hosts")));
        List<Path> images = forgetful.stream()
                .map(node -> LocalMembers.crashImage(node.process(), Path.of(node.directory() + ".image")))
                .toList();
        everywhere.insertMany(documents(10, 20, 10));
        nodes.reversed().forEach(Node::close);
        for (int i = 0; i < forgetful.size(); i++) {
            LocalMembers.copy(images.get(i), forgetful.get(i).directory());
        }
        List<Node> majority = forgetful.stream().map(members::restart).toList();
        Node primary = majority.getFirst();
        ReplicaSets.awaitPrimary(primary.client());
        data(primary.client()).insertMany(documents(100, 130, 10));

        Node diverged = members.restart(witness);
        Awaiting.await(() -> diverged.process().member().failure().isPresent());
        Awaiting.await(diverged.process()::isClosed);
        assertThat(diverged.process().failure().orElseThrow()).hasMessageContaining("has diverged from the primary");

        Node resynced = members.restart(diverged);
        Awaiting.await(() -> resynced.process().member().set().state() == MemberState.SECONDARY
                && ReplicaSets.hasHash(resynced.client(), ReplicaSets.hash(primary.client()))
                && Files.exists(resynced.directory().resolve("ostraka.hosts")));
        assertThat(problems(resynced)).contains("divergedFiles");

        Path kept =
                Directories.list(resynced.directory(), "ostraka.diverged-.*").getFirst();
        Path copy = LocalMembers.copy(kept, root.resolve("copy"));
        assertThatThrownBy(() -> members.start(copy)).hasMessageContaining("has diverged from its replica set");
        Files.move(copy.resolve("raft"), copy.resolve("raft.recover"));
        Node export = members.start(copy);
        ReplicaSets.awaitPrimary(export.client());
        assertThat(data(export.client()).distinct("_id", Integer.class))
                .hasSize(20)
                .allMatch(id -> id < 20);

        Directories.delete(kept);
        assertThat(problems(resynced)).doesNotContain("divergedFiles");
    }
}
