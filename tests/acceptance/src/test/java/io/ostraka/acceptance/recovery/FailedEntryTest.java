package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.LocalMembers.documents;
import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.Directories;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.Proposal;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.server.process.MemberProcess.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A committed entry that cannot be applied is described in a file, and skipped only on request. */
class FailedEntryTest {
    @TempDir
    Path root;

    private final LocalMembers members = new LocalMembers();

    @AfterEach
    void close() {
        members.close();
    }

    @Test
    void renamingTheReportSkipsTheEntry() throws IOException {
        Node node = members.replicaSet(Kind.ALONE, root, 1).getFirst();
        data(node.client()).insertMany(documents(0, 10, 1));
        node.admin().run("{replSetStepDown: 1, secondaryCatchUpPeriodSecs: 0, force: true}");
        ReplicaSets.awaitPrimary(node.client());
        var group = node.process().member().set().group();
        // An oplog entry that refers to a document which the proposal lacks.
        byte[] invalid =
                ProposalCodec.encode(new Proposal(0, List.of(new Change.Row(RawDocument.EMPTY, 7, Optional.empty()))));
        var _ = group.propose(group.leadership().orElseThrow(), List.of(invalid));
        Awaiting.await(node.process()::isClosed);

        Path report =
                Directories.list(node.directory(), "ostraka.entry-.*failed").getFirst();
        assertThat(node.process().failure().orElseThrow()).hasMessageContaining(report.toString());
        Files.move(report, Path.of(report.toString().replace(".failed", ".skip")));
        MongoClient client = members.restart(node).client();
        ReplicaSets.awaitPrimary(client);
        data(client).insertOne(new Document());
        assertThat(data(client).countDocuments()).isEqualTo(11);
    }
}
