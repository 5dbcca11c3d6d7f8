package io.ostraka.node.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.HashVersion;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.command.maintenance.Validation;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.RecordSpan;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.index.IndexDefinition;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OrphanPurgeTest {
    private static final Namespace USERS = TestMember.USERS;
    private static final ShardKey KEY =
            ShardKey.parse(BsonDocument.parse("{x: 1, _id: 1}")).withHashVersion(HashVersion.V3);
    private static final PlacementVersion VERSION =
            new PlacementVersion(new Generation(new ObjectId(), new BsonTimestamp(1, 1)), 1, 0);
    private static final KeyRange MOVED = new KeyRange(bound("{x: 1, _id: 15}"), bound("{x: 8, _id: 85}"));

    private TestMember test;
    private CollectionEntry collection;
    private List<RecordId> orphans;
    private long beforeMove;
    private long afterMove;

    @BeforeEach
    void open(@TempDir Path directory) {
        test = new TestMember(directory);
    }

    @AfterEach
    void close() {
        test.close();
    }

    private static byte[] bound(String json) {
        return KEY.bounds().encode(KEY.bounds().complete(BsonDocument.parse(json)));
    }

    /** Stores 100 documents, ten for each value of x, and gives 70 away. */
    private void donate(int layoutFields) {
        ShardKey key = KEY.withLayoutFields(layoutFields);
        test.member()
                .collections()
                .create(
                        USERS,
                        new CollectionWriter.Definition(
                                Optional.empty(),
                                new BsonDocument(),
                                Stream.of("{key: {x: 1, _id: 1}, name: 'key'}", "{key: {tags: 1}, name: 'tags'}")
                                        .map(TestMember::document)
                                        .map(IndexDefinition::parse)
                                        .toList(),
                                owning(key, new KeyRange(key.lowest(), key.highest()))),
                        test.operation());
        test.insert(
                USERS,
                IntStream.range(0, 100)
                        .map(i -> i * 37 % 100)
                        .mapToObj(id -> String.format(Locale.ROOT, "{_id: %d, x: %d, tags: [1, %d]}", id, id / 10, id))
                        .toArray(String[]::new));
        collection = snapshots().catalog().get(USERS);
        beforeMove = snapshots().time();
        test.member().transact(List.of(), List.of(USERS), test.operation(), write -> {
            Map<RecordId, RawDocument> moved = records(write.snapshot());
            moved.values().removeIf(document -> !MOVED.contains(key.keyOf(document)));
            orphans = List.copyOf(moved.keySet());
            write.setOwnership(
                    USERS,
                    owning(key, new KeyRange(key.lowest(), MOVED.min()), new KeyRange(MOVED.max(), key.highest())));
            moved.values().forEach(document -> write.disown(USERS, DocumentSum.of(document)));
            return null;
        });
        afterMove = snapshots().time();
    }

    private static Optional<Ownership> owning(ShardKey key, KeyRange... ranges) {
        return Optional.of(Ownership.of(key, VERSION, KeyRanges.of(List.of(ranges))));
    }

    private Snapshots snapshots() {
        return test.member().snapshots();
    }

    private Map<RecordId, RawDocument> records(Snapshot snapshot) {
        Map<RecordId, RawDocument> found = new TreeMap<>();
        try (RecordCursor rows = snapshot.stored(collection).scan()) {
            while (rows.next()) {
                found.put(rows.id(), rows.document());
            }
        }
        return found;
    }

    private OrphanScan scan(KeyRange range) {
        return new OrphanScan(
                snapshots(),
                collection,
                RecordSpan.within(collection, KEY, range).orElseThrow());
    }

    private int purge(List<RecordId> ids, Optional<OrphanScan> scan) {
        return test.member()
                .orphanDeleter()
                .delete(collection, MOVED, ids, Optional.of(new OrphanDeleter.Purge(afterMove, scan)), test.operation())
                .commit()
                .getAsInt();
    }

    private void assertValidWith(int documents) {
        try (Snapshot snapshot = snapshots().open()) {
            assertThat(records(snapshot)).hasSize(documents);
            assertThat(orphans.stream().flatMap(id -> snapshot.document(collection, id).stream()))
                    .hasSize(documents - 30);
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

    @ParameterizedTest
    @CsvSource({"0, 0", "1, 60", "2, 70"})
    void keepsNoCopiesAndRejectsOnlyNewReadsFromBeforeTheMove(int layoutFields, int contiguous) {
        donate(layoutFields);
        try (Snapshot cursor = snapshots().at(beforeMove).orElseThrow()) {
            if (contiguous > 0) {
                try (OrphanScan scan = scan(MOVED)) {
                    assertThat(purge(scan.peek(100), Optional.of(scan))).isEqualTo(contiguous);
                }
            }
            assertThat(purge(orphans, Optional.empty())).isEqualTo(70 - contiguous);
            assertThat(records(cursor)).hasSize(100);
        }
        assertValidWith(30);
        test.reopen();
        try (Snapshot before = snapshots().at(beforeMove).orElseThrow();
                Snapshot after = snapshots().at(afterMove).orElseThrow()) {
            assertThatThrownBy(() -> records(before))
                    .isInstanceOfSatisfying(
                            CommandException.class,
                            error -> assertThat(error.code()).isEqualTo(ErrorCode.SNAPSHOT_TOO_OLD));
            assertThat(records(after)).hasSize(30);
            assertThat(after.totals(collection).owned()).isEqualTo(30);
        }
    }

    @Test
    void aLockedRecordSurvivesAndAStaleScanDeletesNothingTwice() {
        donate(2);
        try (OrphanScan scan = scan(MOVED)) {
            try (LockSet locks = test.member().writeUnits().primary().locks().begin()) {
                locks.document(collection.ident(), orphans.get(30), Optional.empty(), test.operation());
                assertThat(purge(scan.peek(100), Optional.of(scan))).isEqualTo(69);
            }
            assertThat(purge(scan.peek(100), Optional.of(scan))).isZero();
        }
        assertValidWith(31);
    }

    @Test
    void aSpanIncludesOnlyTheOrderKeysThatARefinedRangeHoldsEntirely() {
        donate(1);
        try (OrphanScan first = scan(new KeyRange(KEY.lowest(), bound("{x: 2}")));
                OrphanScan rest = scan(new KeyRange(bound("{x: 2}"), KEY.highest()))) {
            assertThat(first.peek(100)).hasSize(20);
            assertThat(rest.peek(100)).hasSize(80);
        }
        assertThat(RecordSpan.within(collection, KEY, new KeyRange(MOVED.min(), bound("{x: 1, _id: 19}"))))
                .isEmpty();
    }
}
