package io.ostraka.node.member;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.STALE_CONFIG;
import static io.ostraka.core.error.ErrorCode.WOULD_CHANGE_OWNING_SHARD;
import static io.ostraka.node.member.TestMember.USERS;
import static io.ostraka.node.member.TestMember.document;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.command.maintenance.Validation;
import io.ostraka.node.crud.Editor;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.migration.CopiedChange;
import io.ostraka.node.migration.MigrationWriter;
import io.ostraka.node.session.StatementRecorder;
import io.ostraka.node.view.CatalogWatch;
import io.ostraka.node.view.Selection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.Edit;
import io.ostraka.node.write.InsertOutcome;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.plan.FindQuery;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A shard's part of a collection: what is not owned neither counts nor stands in the way, and ranges are handed over. */
@Timeout(60)
class OwnershipTest {
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{x: 1}"));
    private static final PlacementVersion VERSION =
            new PlacementVersion(new Generation(new ObjectId(), new BsonTimestamp(1, 1)), 1, 0);

    @TempDir
    Path folder;

    private TestMember test;

    @BeforeEach
    void open() {
        test = new TestMember(folder.resolve("data"));
        Ownership below100 = Ownership.of(KEY, VERSION, KeyRanges.of(List.of(range(0, 100))));
        boolean made = test.member()
                .collections()
                .create(
                        USERS,
                        new CollectionWriter.Definition(
                                Optional.empty(),
                                new BsonDocument(),
                                List.of(IndexDefinition.parse(document("{key: {x: 1}, name: 'x_1'}"))),
                                Optional.of(below100)),
                        test.operation());
        assertThat(made).isTrue();
    }

    @AfterEach
    void close() {
        test.close();
    }

    private static KeyRange range(int from, int to) {
        return new KeyRange(KEY.before(List.of(new BsonInt32(from))), KEY.before(List.of(new BsonInt32(to))));
    }

    private Selection selection(String filter, Operation operation) {
        return Selection.of(
                FindQuery.of(FilterParser.parse(document(filter))),
                test.member().context(operation::checkAlive));
    }

    private List<RawDocument> find(String filter) {
        try (Snapshot snapshot = test.member().snapshot();
                Execution execution = selection(filter, test.operation())
                        .open(snapshot, snapshot.catalog().get(USERS))) {
            return execution.documents().toList();
        }
    }

    private Totals totals() {
        try (Snapshot snapshot = test.member().snapshot()) {
            return snapshot.totals(snapshot.catalog().get(USERS));
        }
    }

    private void change(java.util.function.UnaryOperator<Ownership> change, DocumentSum documents) {
        test.member().transact(List.of(), List.of(USERS), test.operation(), write -> {
            write.setOwnership(USERS, write.ownership(USERS).map(change));
            write.disown(USERS, documents);
            return null;
        });
    }

    private void validate() {
        try (Snapshot snapshot = test.member().snapshot()) {
            assertThat(new Validation(
                                    snapshot,
                                    snapshot.catalog().get(USERS),
                                    test.member().writeUnits().indexer(),
                                    test.operation())
                            .run()
                            .errors())
                    .isEmpty();
        }
    }

    @Test
    void writesOutsideAreStale() {
        InsertOutcome outcome = test.insert(USERS, "{_id: 1, x: 5}", "{_id: 2, x: 500}");
        assertThat(outcome.inserted()).isEqualTo(1);
        assertThat(outcome.errors())
                .singleElement()
                .satisfies(error -> assertThat(error.error().code()).isEqualTo(STALE_CONFIG));
        Operation operation = test.operation();
        Edit moveAway = before -> Optional.of(document("{_id: 1, x: 500}"));
        assertThatThrownBy(() -> test.member()
                        .editor()
                        .one(USERS, selection("{_id: 1}", operation), moveAway, Optional.empty(), operation))
                .isInstanceOfSatisfying(
                        CommandException.class, e -> assertThat(e.code()).isEqualTo(WOULD_CHANGE_OWNING_SHARD));
        validate();
    }

    private MigrationWriter.Target into(int from, int to) {
        UUID uuid = test.member().snapshots().catalog().get(USERS).uuid();
        return new MigrationWriter.Target(USERS, uuid, range(from, to));
    }

    @Test
    void aDocumentOfAPendingBatchIsNotProposedAgain() {
        MigrationWriter mover = test.member().mover();
        List<CopiedChange> batch = List.of(new CopiedChange.Put(document("{_id: 2, x: 150}")));
        MigrationWriter.Cloned cloned = new MigrationWriter.Cloned(document("{_id: 2, x: 150}"), true);
        assertThat(mover.submit(into(100, 200), List.of(cloned, cloned), Optional.empty(), () -> {}, test.operation()))
                .isEmpty();
        var pending = mover.submit(into(100, 200), List.of(cloned), Optional.empty(), () -> {}, test.operation());
        assertThat(mover.submit(into(100, 200), List.of(cloned), pending, () -> {}, test.operation()))
                .isEmpty();
        assertThat(pending.orElseThrow().await().documents()).isOne();
        assertThat(mover.submit(into(100, 200), List.of(cloned), Optional.empty(), () -> {}, test.operation()))
                .isEmpty();
        assertThat(mover.apply(into(100, 200), batch, List.of(), test.operation())
                        .grown()
                        .documents())
                .isZero();
        validate();
    }

    @Test
    void onlyOwnedDuplicatesFailAUniqueBuild() {
        test.insert(USERS, "{_id: 1, x: 1, a: 1, b: 1}");
        var _ = test.member()
                .mover()
                .apply(
                        into(100, 200),
                        List.of(
                                new CopiedChange.Put(document("{_id: 2, x: 150, a: 1, b: 1}")),
                                new CopiedChange.Put(document("{_id: 3, x: 151, a: 2, b: 1}"))),
                        List.of(),
                        test.operation());
        test.insert(USERS, "{_id: 4, x: 2, a: 2, b: 1}");
        IndexDefinition a = IndexDefinition.parse(document("{key: {a: 1}, name: 'a', unique: true}"));
        IndexDefinition b = IndexDefinition.parse(document("{key: {b: 1}, name: 'b', unique: true}"));

        assertThatThrownBy(() -> test.member().indexes().create(USERS, List.of(a, b), test.operation()))
                .hasMessageContaining("index: b dup key");
        assertThat(test.member()
                        .indexes()
                        .create(USERS, List.of(a), test.operation())
                        .after())
                .isEqualTo(3);
        validate();
    }

    @Test
    void anotherCollectionOfTheNameReceivesNothing() {
        MigrationWriter.Target before = into(100, 200);
        assertThat(test.member().collections().drop(USERS, test.operation())).isTrue();
        test.insert(USERS, "{_id: 1, x: 5}");
        assertThatThrownBy(() -> test.member()
                        .mover()
                        .apply(
                                before,
                                List.of(new CopiedChange.Put(document("{_id: 2, x: 150}"))),
                                List.of(),
                                test.operation()))
                .isInstanceOfSatisfying(
                        CommandException.class, e -> assertThat(e.code()).isEqualTo(NAMESPACE_NOT_FOUND));
        assertThat(find("{}")).hasSize(1);
    }

    @Test
    void aRangeIsReceivedWithItsDocumentsFollowingTheDonor() {
        test.insert(USERS, "{_id: 1, x: 5}");
        MigrationWriter mover = test.member().mover();
        List<CopiedChange> page = List.of(
                new CopiedChange.Put(document("{_id: 1, x: 150, from: 'donor'}")),
                new CopiedChange.Put(document("{_id: 2, x: 151}")),
                new CopiedChange.Put(document("{_id: 3, x: 152}")));
        DocumentSum first = mover.apply(
                        into(100, 200),
                        page,
                        List.of(new MigrationWriter.Alongside(
                                new Namespace("config", "plans"), document("{_id: 'p', page: 1}"))),
                        test.operation())
                .grown();
        assertThat(first.documents()).isEqualTo(3);
        assertThat(find("{}")).as("on their way in").hasSize(1);
        assertThat(totals().owned()).isEqualTo(1);
        DocumentSum tail = mover.apply(
                        into(100, 200),
                        List.of(
                                new CopiedChange.Put(document("{_id: 2, x: 151, changed: true}")),
                                new CopiedChange.Delete(RawCursor.of(new BsonInt32(3))),
                                new CopiedChange.Delete(RawCursor.of(new BsonInt32(99))),
                                new CopiedChange.Put(document("{_id: 4, x: 153}")),
                                new CopiedChange.Delete(RawCursor.of(new BsonInt32(4))),
                                new CopiedChange.Put(document("{_id: 4, x: 154}"))),
                        List.of(),
                        test.operation())
                .grown();
        validate();
        // The same rows again, as a new leader of the donor may send them.
        assertThat(mover.apply(
                                into(100, 200),
                                List.of(new CopiedChange.Put(document("{_id: 4, x: 154}"))),
                                List.of(),
                                test.operation())
                        .grown()
                        .documents())
                .isZero();
        DocumentSum documents = first.plus(tail);
        assertThat(documents.documents()).isEqualTo(3);
        change(had -> Ownership.of(KEY, VERSION, had.owned().plus(range(100, 200))), documents.negated());
        assertThat(find("{x: {$gte: 100}}"))
                .containsExactly(
                        document("{_id: 1, x: 150, from: 'donor'}"),
                        document("{_id: 2, x: 151, changed: true}"),
                        document("{_id: 4, x: 154}"));
        assertThat(totals().owned()).isEqualTo(4);
        assertThat(totals().unowned()).isZero();
        validate();
    }

    @Test
    void documentsOfOneIdAreReceivedEachByItsShardKey() {
        MigrationWriter mover = test.member().mover();
        List<CopiedChange> page = List.of(
                new CopiedChange.Put(document("{_id: 1, x: 150}")),
                new CopiedChange.Put(document("{_id: 1, x: 151}")),
                new CopiedChange.Put(document("{_id: 2, x: 152}")),
                new CopiedChange.Put(document("{_id: 2, x: 153}")));
        DocumentSum first =
                mover.apply(into(100, 200), page, List.of(), test.operation()).grown();
        DocumentSum tail = mover.apply(
                        into(100, 200),
                        List.of(
                                new CopiedChange.Put(document("{_id: 1, x: 151, changed: true}")),
                                new CopiedChange.Delete(RawCursor.of(new BsonInt32(2))),
                                new CopiedChange.Put(document("{_id: 2, x: 153}"))),
                        List.of(),
                        test.operation())
                .grown();
        DocumentSum documents = first.plus(tail);
        assertThat(documents.documents()).isEqualTo(3);
        change(had -> Ownership.of(KEY, VERSION, had.owned().plus(range(100, 200))), documents.negated());
        assertThat(find("{x: {$gte: 100}}"))
                .containsExactly(
                        document("{_id: 1, x: 150}"),
                        document("{_id: 1, x: 151, changed: true}"),
                        document("{_id: 2, x: 153}"));
        validate();
    }

    @Test
    void aBlockedRangeHoldsWritersUntilItIsGivenOrFreed() throws Exception {
        test.insert(USERS, "{_id: 1, x: 5}", "{_id: 2, x: 50}");
        change(had -> had.block(range(0, 10)), DocumentSum.NONE);
        int collection = test.member().snapshots().catalog().get(USERS).ident();
        test.member().writeUnits().primary().locks().drain(collection, range(0, 10), test.operation());
        assertThat(test.insert(USERS, "{_id: 3, x: 51}").inserted())
                .as("outside of the range")
                .isEqualTo(1);
        CompletableFuture<InsertOutcome> insert =
                CompletableFuture.supplyAsync(() -> test.insert(USERS, "{_id: 4, x: 6}"));
        CompletableFuture<Long> update = CompletableFuture.supplyAsync(() -> {
            Operation operation = test.operation();
            Edit edit = before -> Optional.of(document("{_id: 1, x: 5, changed: true}"));
            return test.member()
                    .editor()
                    .one(USERS, selection("{_id: 1}", operation), edit, Optional.empty(), operation)
                    .modified();
        });
        assertThatThrownBy(() -> insert.get(200, TimeUnit.MILLISECONDS)).isNotNull();
        assertThat(update).isNotDone();
        change(had -> had.release(range(0, 10)), DocumentSum.NONE);
        assertThat(insert.get(30, TimeUnit.SECONDS).inserted()).isEqualTo(1);
        assertThat(update.get(30, TimeUnit.SECONDS)).isEqualTo(1);
    }

    @Test
    void aBlockedBatchStaysOutOfTheDocumentLock() {
        test.insert(USERS, "{_id: 1, x: 5}");
        change(had -> had.block(range(0, 10)), DocumentSum.NONE);
        Operation operation = test.operation();
        Editor.One delete = new Editor.One(selection("{_id: 1}", operation), _ -> Optional.empty(), Optional.empty());
        try (LockSet _ = lockOnlyDocument()) {
            assertThat(test.member().editor().together(USERS, List.of(delete), StatementRecorder.NOT, operation))
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBlockedWriterHoldsNoLock(boolean retryable) throws Exception {
        test.insert(USERS, "{_id: 1, x: 5, text: 'x'}");
        test.member().sessions().prepare(test.operation());
        change(had -> had.block(range(0, 10)), DocumentSum.NONE);
        Operation operation = retryable ? numbered(document("{id: 's'}"), 1) : test.operation();
        FutureTask<Long> delete =
                new FutureTask<>(() -> test.member().sessions().held(operation, session -> {
                    StatementRecorder recorded = StatementRecorder.one(session, 0, _ -> document("{n: 1}"));
                    return test.member()
                            .editor()
                            .one(
                                    USERS,
                                    selection("{_id: 1}", operation),
                                    _ -> Optional.empty(),
                                    Optional.empty(),
                                    recorded,
                                    operation)
                            .modified();
                }));
        try (LockSet _ = lockOnlyDocument()) {
            Thread writer = Thread.startVirtualThread(delete);
            while (writer.isAlive() && !waitsForCatalog(writer)) {
                Thread.onSpinWait();
            }
            assertThat(delete).as("a writer that queues for the lock times out").isNotDone();
        }
        change(had -> had.release(range(0, 10)), DocumentSum.NONE);
        assertThat(delete.get()).isOne();
    }

    private static boolean waitsForCatalog(Thread thread) {
        return Stream.of(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals(CatalogWatch.class.getName())
                        && frame.getMethodName().equals("await"));
    }

    private LockSet lockOnlyDocument() {
        try (Snapshot snapshot = test.member().snapshot()) {
            var collection = snapshot.catalog().get(USERS);
            RecordId id = selection("{}", test.operation())
                    .first(snapshot, collection)
                    .orElseThrow()
                    .id();
            LockSet locks = test.member().writeUnits().primary().locks().begin();
            locks.document(collection.ident(), id, Optional.empty(), test.operation());
            return locks;
        }
    }

    private Operation numbered(RawDocument lsid, long number) {
        Operation.Options options = Operation.Options.of(USERS.database());
        return test.operation()
                .part(
                        "insert",
                        RawDocument.EMPTY,
                        new Operation.Options(
                                options.database(),
                                Optional.of(lsid),
                                OptionalLong.of(number),
                                options.transaction(),
                                options.stmtIds(),
                                options.readConcern(),
                                options.writeConcern(),
                                options.readPreference(),
                                options.shardVersion(),
                                options.databaseVersion(),
                                options.comment()));
    }

    @Test
    void aRetryableWriteWaitsForARangeWithoutItsSession() throws Exception {
        change(had -> had.block(range(0, 10)), DocumentSum.NONE);
        RawDocument lsid = document("{id: 's'}");
        CompletableFuture<Void> holds = new CompletableFuture<>();
        CompletableFuture<InsertOutcome> insert = CompletableFuture.supplyAsync(() -> {
            Operation operation = numbered(lsid, 2);
            return test.member().sessions().held(operation, session -> {
                holds.complete(null);
                StatementRecorder recorded = StatementRecorder.one(session, 0, _ -> document("{n: 1}"));
                return test.member()
                        .inserter()
                        .insert(USERS, List.of(document("{_id: 4, x: 6}")), true, recorded, operation);
            });
        });
        holds.get(30, TimeUnit.SECONDS);
        // A donor's record of an earlier write, which must be stored before the range can go on.
        SessionRecord earlier = new SessionRecord(lsid, 1, 0, Set.of(), 0, List.of(), false);
        test.member().sessions().merge(List.of(earlier), test.operation());
        assertThat(insert).isNotDone();
        change(had -> had.release(range(0, 10)), DocumentSum.NONE);
        assertThat(insert.get(30, TimeUnit.SECONDS).inserted()).isEqualTo(1);
        assertThat(test.member().sessions().hasRun(lsid, 2, 0, 1, test.operation()))
                .isTrue();
    }

    @Test
    void aWriteOfManyThatHasBegunGoesOnWhereOthersWait() throws Exception {
        test.insert(USERS, "{_id: 1, x: 5}", "{_id: 2, x: 6}");
        CompletableFuture<Void> inside = new CompletableFuture<>();
        CompletableFuture<Void> goOn = new CompletableFuture<>();
        CompletableFuture<Long> many = CompletableFuture.supplyAsync(() -> {
            Operation operation = test.operation();
            Edit slow = before -> {
                inside.complete(null);
                goOn.join();
                return Optional.empty();
            };
            return test.member()
                    .editor()
                    .many(USERS, selection("{}", operation), slow, operation)
                    .modified();
        });
        inside.get(30, TimeUnit.SECONDS);
        change(had -> had.block(range(0, 10)), DocumentSum.NONE);
        int collection = test.member().snapshots().catalog().get(USERS).ident();
        CompletableFuture<Void> drained = CompletableFuture.runAsync(
                () -> test.member().writeUnits().primary().locks().drain(collection, range(0, 10), test.operation()));
        goOn.complete(null);
        assertThat(many.get(30, TimeUnit.SECONDS)).isEqualTo(2);
        drained.get(30, TimeUnit.SECONDS);
    }

    @Test
    void whatIsGivenIsHiddenCountedOutAndCleaned() {
        test.insert(USERS, "{_id: 1, x: 5}", "{_id: 2, x: 6}", "{_id: 3, x: 50}");
        DocumentSum left = DocumentSum.of(document("{_id: 1, x: 5}")).plus(DocumentSum.of(document("{_id: 2, x: 6}")));
        change(had -> Ownership.of(KEY, VERSION, had.owned().minus(range(0, 10))), left);
        assertThat(find("{}")).containsExactly(document("{_id: 3, x: 50}"));
        assertThat(totals().owned()).isEqualTo(1);
        assertThat(test.insert(USERS, "{_id: 1, x: 60}").inserted())
                .as("a document left behind does not hold its _id")
                .isEqualTo(1);
        List<RecordId> seen = new ArrayList<>();
        try (Snapshot snapshot = test.member().snapshot();
                RecordCursor records = snapshot.stored(snapshot.catalog().get(USERS))
                        .requireShardKeyIndex(KEY)
                        .scan(range(0, 100), Optional.empty())) {
            while (records.next()) {
                seen.add(records.id());
            }
        }
        assertThat(seen).hasSize(4);
        assertThat(test.member()
                        .orphanDeleter()
                        .delete(
                                test.member().snapshots().catalog().get(USERS),
                                range(0, 10),
                                seen,
                                Optional.empty(),
                                test.operation())
                        .commit()
                        .getAsInt())
                .isEqualTo(2);
        assertThat(totals().documents()).isEqualTo(2);
        assertThat(totals().unowned()).isZero();
        validate();
    }

    @Test
    void aWriteOfManyKeepsRangesFromBeingDrained() throws Exception {
        test.insert(USERS, "{_id: 1, x: 5}", "{_id: 2, x: 6}");
        CompletableFuture<Void> inside = new CompletableFuture<>();
        CompletableFuture<Void> goOn = new CompletableFuture<>();
        CompletableFuture<Long> many = CompletableFuture.supplyAsync(() -> {
            Operation operation = test.operation();
            Edit slow = before -> {
                inside.complete(null);
                goOn.join();
                return Optional.empty();
            };
            return test.member()
                    .editor()
                    .many(USERS, selection("{x: 5}", operation), slow, operation)
                    .modified();
        });
        inside.get(30, TimeUnit.SECONDS);
        int collection = test.member().snapshots().catalog().get(USERS).ident();
        Operation brief = test.member().internal("test", io.ostraka.core.operation.Deadline.in(Clock.SYSTEM, 50));
        assertThatThrownBy(() -> test.member().writeUnits().primary().locks().drain(collection, range(80, 90), brief))
                .isInstanceOf(CommandException.class);
        goOn.complete(null);
        assertThat(many.get(30, TimeUnit.SECONDS)).isEqualTo(1);
        test.member().writeUnits().primary().locks().drain(collection, range(80, 90), test.operation());
    }
}
