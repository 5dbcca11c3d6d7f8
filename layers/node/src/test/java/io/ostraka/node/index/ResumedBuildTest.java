package io.ostraka.node.index;

import static io.ostraka.node.member.TestMember.USERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.layout.DocumentScan;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Rows;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Resumes index builds on records whose key order is the reverse of their numbers. The entries before a recorded position are left
 * out, so the finished index shows which records the build scanned.
 */
class ResumedBuildTest {
    private TestMember test;

    @BeforeEach
    void fill(@TempDir Path directory) {
        test = new TestMember(directory);
        test.member()
                .collections()
                .create(
                        USERS,
                        new CollectionWriter.Definition(
                                Optional.empty(),
                                BsonDocument.parse(
                                        "{clusteredIndex: {key: {_id: 1}, unique: true, name: '_id_', v: 2}}"),
                                List.of(),
                                Optional.empty()),
                        test.operation());
        test.insert(USERS, "{_id: 4}", "{_id: 3}", "{_id: 2}", "{_id: 1}");
    }

    @AfterEach
    void close() {
        test.close();
    }

    @Test
    void aBuildByNumberResumesByNumber() {
        interrupt("a", RecordId.of(1));
        test.member().indexes().resume(test.operation());
        assertThat(numbersIn("a")).containsExactlyInAnyOrder(2L, 3L, 4L);
    }

    @Test
    void aBuildInKeyOrderResumesInKeyOrder() {
        interrupt("a", scanAfter(RecordId.START).getFirst());
        test.member().indexes().resume(test.operation());
        assertThat(numbersIn("a")).containsExactlyInAnyOrder(1L, 2L, 3L);
    }

    @Test
    void buildsInDifferentOrdersSkipNoRecord() {
        interrupt("a", RecordId.of(1));
        interrupt("b", scanAfter(RecordId.START).getFirst());
        test.member().indexes().resume(test.operation());
        assertThat(numbersIn("a")).contains(2L, 3L, 4L);
        assertThat(numbersIn("b")).contains(1L, 2L, 3L);
    }

    /** A primary with a smaller cache, or of release 0.4.0, continues in key order. */
    @Test
    void aScanInKeyOrderFromANumberStartsAgain() {
        assertThat(scanAfter(RecordId.of(3))).extracting(RecordId::number).containsExactly(4L, 3L, 2L, 1L);
    }

    private void interrupt(String field, RecordId scanned) {
        test.member().collections().change(USERS, test.operation(), (unit, existing) -> {
            int collection = existing.orElseThrow().ident();
            IndexEntry index = new IndexEntry(
                    unit.primary().nextIdent(),
                    IndexDefinition.parse(TestMember.document("{key: {" + field + ": 1}, name: '" + field + "'}")),
                    IndexEntry.State.BUILDING,
                    0);
            unit.changes().catalog(new CatalogChange.PutIndex(collection, index));
            unit.changes().catalog(new CatalogChange.AddMultikey(collection, index.ident(), 0, scanned));
            return true;
        });
    }

    private List<RecordId> scanAfter(RecordId position) {
        List<RecordId> ids = new ArrayList<>();
        try (Snapshot snapshot = test.member().snapshot();
                DocumentScan scan =
                        snapshot.stored(snapshot.catalog().get(USERS)).scanSlice(position)) {
            while (scan.next() != null) {
                ids.add(scan.id());
            }
        }
        return ids;
    }

    private List<Long> numbersIn(String index) {
        List<Long> numbers = new ArrayList<>();
        try (Snapshot snapshot = test.member().snapshot();
                Rows rows = snapshot.entries(
                        snapshot.catalog().get(USERS).index(index).orElseThrow())) {
            for (boolean found = rows.first(); found; found = rows.next()) {
                numbers.add(IndexStore.recordId(rows.key()).number());
            }
        }
        return numbers;
    }
}
