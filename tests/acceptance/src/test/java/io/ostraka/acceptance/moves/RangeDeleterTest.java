package io.ostraka.acceptance.moves;

import static io.ostraka.sharding.state.StateCollection.MIGRATION_RECIPIENTS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.acceptance.support.Owners;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Snapshot;
import io.ostraka.replicaset.RecoveryRecord;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.sharding.shard.RangeDeleter;
import io.ostraka.sharding.state.MigratedRange;
import io.ostraka.sharding.state.MigrationRecipientDocument;
import io.ostraka.sharding.state.RangeDeletionTask;
import io.ostraka.sharding.state.StateCollection;
import io.ostraka.sharding.stats.ShardCounters;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Documents that a move is bringing are unowned like those that one has left behind; they must not be taken for them. */
class RangeDeleterTest {
    private static final ShardKey KEY = ShardKey.parse(new BsonDocument("_id", new BsonInt32(1)));
    private static final KeyRange ALL = new KeyRange(KEY.lowest(), KEY.highest());
    private static final Namespace THINGS = new Namespace("d", "things");
    private static final UUID OLD_MOVE = new UUID(1, 1);
    private static final UUID NEW_MOVE = new UUID(1, 2);

    @TempDir
    Path folder;

    private static Operation operation(Member member) {
        return member.internal("test", Deadline.in(Clock.SYSTEM, 10_000));
    }

    private static long documents(Member member) {
        try (Snapshot snapshot = member.snapshot()) {
            return snapshot.totals(snapshot.find(THINGS).orElseThrow()).documents();
        }
    }

    private interface Scenario {
        void run(Member member, RangeDeleter deleter, CollectionEntry entry);
    }

    /** Runs a scenario on a shard that stores the documents with the IDs 1 to {@code count}, the first ones large. */
    private void withDocuments(int count, int large, Scenario scenario) {
        MemberProcess.Settings settings = new MemberProcess.Settings(
                MemberProcess.Kind.ALONE, // A shard would run its own deleter.
                folder,
                "shard0",
                false,
                StorageResources.open(StorageLimits.DEFAULT),
                OplogTruncator.Limits.DEFAULT,
                0,
                Balancer.Limits.DEFAULT);
        try (StorageResources _ = settings.resources();
                MemberProcess process = MemberProcess.start(InProcess.settings(0, Optional.empty()), settings);
                var client = com.mongodb.client.MongoClients.create(
                        "mongodb://" + process.address() + "/?directConnection=true&appName=directShardOperations");
                TaskScope term = process.member().taskRunner().newScope()) {
            RangeDeleter deleter = new RangeDeleter(
                    process.member().snapshots(),
                    process.member().orphanDeleter(),
                    process.member().atomicWrite(),
                    Clock.SYSTEM,
                    RangeDeleter.Limits.DEFAULT,
                    new ShardCounters(),
                    new BackgroundScheduler(Clock.SYSTEM),
                    term);
            client.getDatabase("d")
                    .getCollection("things")
                    .insertMany(IntStream.rangeClosed(1, count)
                            .mapToObj(id ->
                                    new Document("_id", id).append("data", new byte[id <= large ? 1_000_000 : 100]))
                            .toList());
            scenario.run(
                    process.member(),
                    deleter,
                    process.member().snapshots().catalog().get(THINGS));
        }
    }

    private static Optional<Ownership> owning(KeyRanges ranges) {
        Generation generation = new Generation(new ObjectId(), new BsonTimestamp(1, 1));
        return Optional.of(Ownership.of(KEY, new PlacementVersion(generation, 1, 0), ranges));
    }

    @ParameterizedTest
    @CsvSource({"23, 23, 0", "6000, 23, 0", "6000, 23, 7", "6000, 0, 2600"})
    void onePassDeletesAllOrphansAndNoOwnedDocument(int count, int large, int owned) {
        withDocuments(count, large, (member, deleter, entry) -> {
            KeyRanges kept =
                    owned == 0 ? KeyRanges.NONE : KeyRanges.of(List.of(new KeyRange(bound(3), bound(3 + owned))));
            member.transact(List.of(), List.of(THINGS), operation(member), evaluation -> {
                Owners.set(evaluation, THINGS, owning(kept));
                return null;
            });
            deleter.schedule(new MigratedRange(OLD_MOVE, THINGS, entry.uuid(), ALL));
            assertThat(deleter.finishAll()).isZero();
            assertThat(documents(member)).isEqualTo(owned);
        });
    }

    @Test
    void orphansWithoutADeletionTaskPreventAMigration() {
        withDocuments(3, 0, (member, deleter, entry) -> {
            member.transact(List.of(), List.of(THINGS), operation(member), evaluation -> {
                Owners.set(evaluation, THINGS, owning(KeyRanges.NONE));
                return null;
            });
            assertThatThrownBy(() -> deleter.checkNoUntrackedOrphans(entry.uuid(), ALL))
                    .hasMessageContaining("not scheduled for deletion");
            deleter.checkNoUntrackedOrphans(entry.uuid(), new KeyRange(bound(4), bound(9)));
            deleter.schedule(new MigratedRange(OLD_MOVE, THINGS, entry.uuid(), ALL));
            deleter.checkNoUntrackedOrphans(entry.uuid(), ALL);
        });
    }

    private static byte[] bound(int id) {
        return KEY.bounds().encode(new BsonDocument("_id", new BsonInt32(id)));
    }

    @Test
    void whatAMoveBringsIsNotCleanedUp() {
        withDocuments(3, 0, (member, deleter, entry) -> {
            var receipt = MigrationRecipientDocument.start(new MigratedRange(NEW_MOVE, THINGS, entry.uuid(), ALL), 0);
            member.transact(
                    List.of(MIGRATION_RECIPIENTS.namespace()), List.of(THINGS), operation(member), evaluation -> {
                        Owners.set(evaluation, THINGS, owning(KeyRanges.NONE));
                        MIGRATION_RECIPIENTS.put(evaluation, receipt);
                        return null;
                    });
            deleter.schedule(new MigratedRange(OLD_MOVE, THINGS, entry.uuid(), ALL));

            assertThat(deleter.finishAll()).isEqualTo(1);
            assertThat(documents(member)).isEqualTo(3);

            MIGRATION_RECIPIENTS.delete(member.atomicWrite(), NEW_MOVE, operation(member));
            assertThat(deleter.finishAll()).isZero();
            assertThat(documents(member)).isZero();
        });
    }

    @Test
    void aDonorThatMayHaveLostWritesKeepsEarlierOrphansForADay() {
        long now = Clock.SYSTEM.wallMillis();
        RecoveryRecord recovery = new RecoveryRecord(50, now, List.of(), true, null, false);
        assertThat(recovery.retainsOrphansOf(40, now + Duration.ofDays(1).toMillis()))
                .isFalse();
        withDocuments(3, 0, (member, deleter, entry) -> {
            member.transact(List.of(), List.of(THINGS), operation(member), evaluation -> {
                Owners.set(evaluation, THINGS, owning(KeyRanges.NONE));
                return null;
            });
            MigratedRange before = new MigratedRange(OLD_MOVE, THINGS, entry.uuid(), new KeyRange(bound(1), bound(2)));
            MigratedRange after = new MigratedRange(NEW_MOVE, THINGS, entry.uuid(), new KeyRange(bound(2), bound(9)));
            StateCollection.RANGE_DELETIONS.put(
                    member.atomicWrite(),
                    new RangeDeletionTask(before, Optional.empty(), 0, Optional.empty(), 40),
                    operation(member));
            StateCollection.RANGE_DELETIONS.put(
                    member.atomicWrite(),
                    new RangeDeletionTask(after, Optional.empty(), 0, Optional.empty(), 60),
                    operation(member));

            deleter.postpone(task -> recovery.retainsOrphansOf(task.startTime(), now));
            deleter.start();

            Awaiting.await(() -> deleter.pending() < 2);
            assertThat(documents(member)).isEqualTo(1);
            assertThat(deleter.finishAll()).isZero();
        });
    }
}
