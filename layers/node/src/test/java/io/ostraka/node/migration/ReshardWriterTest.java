package io.ostraka.node.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.Snapshot;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReshardWriterTest {
    private static final ShardKey KEY =
            ShardKey.parse(BsonDocument.parse("{x: 1}")).withLayoutFields(1);

    private TestMember test;

    @BeforeEach
    void createCopy(@TempDir Path directory) {
        test = new TestMember(directory);
        test.member().engine().files().setMinTableBytes(1);
        PlacementVersion version = new PlacementVersion(new Generation(new ObjectId(), new BsonTimestamp(1, 1)), 0, 0);
        test.member()
                .collections()
                .create(
                        TestMember.USERS,
                        new CollectionWriter.Definition(
                                Optional.empty(),
                                new BsonDocument(),
                                List.of(),
                                Optional.of(Ownership.of(KEY, version, KeyRanges.NONE))),
                        test.operation());
    }

    @AfterEach
    void close() {
        test.close();
    }

    private ReshardWriter writer(int donor) {
        return test.member()
                .mover()
                .resharding(new ReshardWriter.Stream(TestMember.USERS, Optional.empty(), donor, 3, Optional.empty()));
    }

    private static RawDocument document(int id, int key) {
        return TestMember.document("{_id: " + id + ", x: " + key + "}");
    }

    private void cloneFrom(int donor, RawDocument... documents) {
        writer(donor).insertCloned(List.of(documents), RawDocument.EMPTY, test.operation());
    }

    @Test
    void onlySortedBatchesAreIngested() {
        cloneFrom(0, document(1, 1), document(2, 2));
        cloneFrom(1, document(3, 3), document(4, 4));
        cloneFrom(2, document(6, 6), document(5, 5));
        assertThat(test.member().engine().files().ingestedTables()).isEqualTo(2);
    }

    @Test
    void oneTableHoldsSeveralDonorsAndEachChangesOnlyItsOwn() {
        CollectionEntry copy = test.member().snapshots().catalog().get(TestMember.USERS);
        List<SortedDocument> sorted = List.of(
                SortedDocument.of(copy, document(1, 5), 2),
                SortedDocument.of(copy, document(2, 5), 2),
                SortedDocument.of(copy, document(1, 6), 0));

        assertThat(writer(0).insertSorted(sorted, _ -> RawDocument.EMPTY, test.operation()))
                .isEqualTo(3);
        List<CopiedChange> deletion =
                List.of(new CopiedChange.Delete(document(1, 0).find("_id")));

        assertThat(test.member().engine().files().ingestedTables()).isEqualTo(1);
        assertThat(Stream.of(1, 2, 0)
                        .map(donor -> writer(donor)
                                .apply(deletion, RawDocument.EMPTY, test.operation())
                                .deleted()))
                .containsExactly(0, 1, 1);
    }

    @Test
    void changesBeyondOneProposalAreAllApplied() {
        BsonString key = new BsonString("x".repeat(1 << 20));
        List<CopiedChange> changes = IntStream.range(0, 5)
                .<CopiedChange>mapToObj(id -> new CopiedChange.Put(
                        RawDocument.of(new BsonDocument("_id", new BsonInt32(id)).append("x", key))))
                .toList();

        assertThat(writer(0).apply(changes, RawDocument.EMPTY, test.operation()).inserted())
                .isEqualTo(5);
    }

    @Test
    void anUpdateReplacesBothClonesOfARelocatedDocument() {
        cloneFrom(1, document(1, 1), document(1, 9));
        assertThat(writer(1).isShared(new BsonInt32(1))).isTrue();
        writer(1).apply(List.of(new CopiedChange.Put(document(1, 9))), RawDocument.EMPTY, test.operation());
        try (Snapshot snapshot = test.member().snapshot()) {
            assertThat(snapshot.totals(snapshot.catalog().get(TestMember.USERS)).all())
                    .isEqualTo(DocumentSum.of(document(1, 9)));
        }
    }
}
