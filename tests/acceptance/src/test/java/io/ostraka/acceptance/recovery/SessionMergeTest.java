package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.session.ResultParts;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.node.write.SessionRecord.Run;
import io.ostraka.server.process.MemberProcess.Kind;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Merges the session records that a migration or resharding receives. */
class SessionMergeTest {
    @Test
    void aSupersededRecordDoesNotWaitForItsBusySession(@TempDir Path root) {
        try (LocalMembers members = new LocalMembers()) {
            var member =
                    members.replicaSet(Kind.ALONE, root, 1).getFirst().process().member();
            SessionWriter writer = member.sessions();
            Operation operation = Operation.ofProcess("merge", "admin", Deadline.in(Clock.SYSTEM, 30_000));
            RawDocument busy = session(1);
            RawDocument idle = session(2);
            writer.merge(List.of(record(busy, 5), record(idle, 5)), operation);
            try (LockSet locks = member.writeUnits().primary().locks().begin()) {
                locks.session(busy, operation);
                writer.merge(List.of(record(busy, 4), record(idle, 6)), operation);
            }
            try (Snapshot snapshot = member.snapshots().open()) {
                assertThat(writer.find(snapshot, busy).map(SessionRecord::number))
                        .contains(5L);
                assertThat(writer.find(snapshot, idle).map(SessionRecord::number))
                        .contains(6L);
            }
        }
    }

    @Test
    void aMergeAppendsOnlyMissingResults(@TempDir Path root) {
        try (LocalMembers members = new LocalMembers()) {
            var node = members.replicaSet(Kind.ALONE, root, 1).getFirst();
            String upsert = "{q: {_id: '#" + "x".repeat(5_000) + "'}, u: {$inc: {n: 1}}, upsert: true}";
            node.client()
                    .getDatabase("d")
                    .runCommand(BsonDocument.parse("{update: 'c', txnNumber: NumberLong(100), updates: ["
                            + upsert.replace('#', '1') + ", " + upsert.replace('#', '2') + "]}"));
            SessionRecord stored = SessionRecord.of(RawDocument.of(node.client()
                    .getDatabase("config")
                    .getCollection("transactions", BsonDocument.class)
                    .find()
                    .first()));
            assertThat(stored.parts()).isOne();
            var member = node.process().member();
            SessionWriter writer = member.sessions();
            Operation operation = Operation.ofProcess("merge", "admin", Deadline.in(Clock.SYSTEM, 30_000));
            RawDocument result = RawDocument.of(BsonDocument.parse("{n: 1, _id: '" + "y".repeat(5_000) + "'}"));
            SessionRecord received = stored.withResults(0, List.of(new Run(1, 3, result), new Run(5, 1, result)));
            writer.merge(List.of(received, received), operation);
            SessionRecord merged = writer.find(stored.lsid()).orElseThrow();
            assertThat(merged).isEqualTo(stored.withResults(2, List.of()));
            try (Snapshot snapshot = member.snapshots().open()) {
                assertThat(ResultParts.read(snapshot, merged, 1))
                        .containsExactly(new Run(2, 2, result), new Run(5, 1, result));
            }
            assertThat(IntStream.range(0, 9).filter(id -> writer.hasRun(stored.lsid(), 100, id, 1, operation)))
                    .containsExactly(0, 1, 2, 3, 5);

            writer.merge(
                    List.of(record(stored.lsid(), 101)
                            .withResults(0, List.of(new Run(4, 1, result), new Run(8, 1, result)))),
                    operation);
            assertThat(IntStream.range(0, 9).filter(id -> writer.hasRun(stored.lsid(), 101, id, 1, operation)))
                    .containsExactly(4, 8);
        }
    }

    private static RawDocument session(int id) {
        return RawDocument.of(new BsonDocument("id", new BsonBinary(new UUID(0, id))));
    }

    private static SessionRecord record(RawDocument lsid, long number) {
        return SessionRecord.fresh(lsid, number).with(Map.of(), Optional.empty(), Clock.SYSTEM.wallMillis());
    }
}
