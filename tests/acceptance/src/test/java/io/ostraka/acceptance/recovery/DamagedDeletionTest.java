package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.IndexOptions;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.Directories;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.time.Clock;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Snapshot;
import io.ostraka.server.process.MemberProcess.Kind;
import io.ostraka.sharding.shard.RangeDeleter;
import io.ostraka.sharding.state.MigratedRange;
import io.ostraka.sharding.stats.ShardCounters;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A damaged block in one collection does not stop background deletions in another. */
@NullMarked
@Tag("long")
class DamagedDeletionTest {
    private static final Namespace DAMAGED = new Namespace("d", "a");
    private static final Namespace INTACT = new Namespace("d", "b");

    @Test
    void ttlDeletionContinues(@TempDir Path root) throws IOException {
        try (LocalMembers members = new LocalMembers()) {
            Node node = startDamaged(members, root);
            node.admin().run("{setParameter: 1, ttlMonitorSleepSecs: 1}");
            Awaiting.await(() -> collection(node, INTACT).countDocuments() == 0);
            assertThat(collection(node, DAMAGED).estimatedDocumentCount()).isPositive();
        }
    }

    @Test
    void rangeDeletionContinues(@TempDir Path root) throws IOException {
        ShardKey key = ShardKey.parse(BsonDocument.parse("{_id: 1}"));
        Generation generation = new Generation(new ObjectId(), new BsonTimestamp(1, 1));
        Ownership nothing = Ownership.of(key, new PlacementVersion(generation, 1, 0), KeyRanges.NONE);
        try (LocalMembers members = new LocalMembers()) {
            Member member = startDamaged(members, root).process().member();
            try (TaskScope term = member.taskRunner().newScope()) {
                RangeDeleter deleter = new RangeDeleter(
                        member.snapshots(),
                        member.orphanDeleter(),
                        member.atomicWrite(),
                        Clock.SYSTEM,
                        RangeDeleter.Limits.DEFAULT,
                        new ShardCounters(),
                        new BackgroundScheduler(Clock.SYSTEM),
                        term);
                for (Namespace namespace : List.of(DAMAGED, INTACT)) {
                    member.transact(
                            List.of(),
                            List.of(namespace),
                            member.internal("test", Deadline.never(Clock.SYSTEM)),
                            evaluation -> {
                                evaluation.setOwnership(namespace, Optional.of(nothing));
                                Snapshot snapshot = evaluation.snapshot();
                                evaluation.disown(
                                        namespace,
                                        snapshot.totals(snapshot.find(namespace).orElseThrow())
                                                .all());
                                return true;
                            });
                    UUID uuid = member.snapshots().catalog().get(namespace).uuid();
                    deleter.schedule(
                            new MigratedRange(uuid, namespace, uuid, new KeyRange(key.lowest(), key.highest())));
                }
                assertThatThrownBy(() -> deleter.finish(DAMAGED))
                        .isInstanceOf(CommandException.class)
                        .hasMessageContaining(".sst");
                deleter.start();
                Awaiting.await(() -> deleter.pending() == 1);
            }
        }
    }

    private static MongoCollection<Document> collection(Node node, Namespace namespace) {
        return node.client().getDatabase("d").getCollection(namespace.collection());
    }

    private static Node startDamaged(LocalMembers members, Path root) throws IOException {
        Node node = members.replicaSet(Kind.ALONE, root, 1).getFirst();
        for (Namespace namespace : List.of(DAMAGED, INTACT)) {
            List<Document> documents = LocalMembers.documents(0, namespace.equals(DAMAGED) ? 100 : 1, 5_000);
            documents.forEach(document -> document.append("t", new BsonDateTime(0)));
            collection(node, namespace)
                    .createIndex(new Document("t", 1), new IndexOptions().expireAfter(1L, TimeUnit.SECONDS));
            collection(node, namespace).insertMany(documents);
        }
        node.admin().run("{fsync: 1}");
        node = members.restartWithEmptyCaches(node);
        ReplicaSets.awaitPrimary(node.client());
        for (Path table : Directories.list(node.directory().resolve("db"), ".*sst")) {
            try (FileChannel file = FileChannel.open(table, StandardOpenOption.WRITE)) {
                if (file.size() > 400_000) {
                    file.write(ByteBuffer.allocate(64), file.size() / 2);
                }
            }
        }
        return node;
    }
}
