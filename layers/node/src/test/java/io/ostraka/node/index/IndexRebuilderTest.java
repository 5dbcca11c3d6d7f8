package io.ostraka.node.index;

import static io.ostraka.node.member.TestMember.USERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.command.maintenance.Validation;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.CollectionSource;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Rows;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IndexRebuilderTest {
    @Test
    void indexesFromOtherLibraryVersionsAreRebuiltAtStartup(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory)) {
            List<IndexDefinition> indexes = Stream.of(
                            "{key: {t: 'text'}, name: 'text'}",
                            "{key: {t: 1}, name: 'unique', unique: true, collation: {locale: 'sv'}}")
                    .map(spec -> IndexDefinition.parse(TestMember.document(spec)))
                    .toList();
            test.member()
                    .collections()
                    .create(
                            USERS,
                            new CollectionWriter.Definition(
                                    Optional.empty(),
                                    BsonDocument.parse("{collation: {locale: 'de', strength: 2}}"),
                                    indexes,
                                    Optional.empty()),
                            test.operation());
            test.insert(USERS, "{_id: 'a', t: 'green teas'}", "{_id: 'b', t: 'coffee'}");
            // Empty indexes stand in for keys that the current libraries would not find.
            test.member().collections().change(USERS, test.operation(), (unit, existing) -> {
                for (IndexEntry index : existing.orElseThrow().indexes()) {
                    unit.changes()
                            .catalog(new CatalogChange.DropIndex(existing.get().ident(), index.ident()));
                    unit.changes()
                            .catalog(new CatalogChange.PutIndex(
                                    existing.get().ident(),
                                    new IndexEntry(
                                            unit.primary().nextIdent(),
                                            index.definition(),
                                            index.state(),
                                            0,
                                            "1.0",
                                            RecordId.START,
                                            Optional.empty())));
                }
                return true;
            });
            test.reopen();
            Snapshots snapshots = test.member().snapshots();
            for (long seen = snapshots.progress().catalogChanges();
                    CollectionSource.indexes(snapshots.catalog().get(USERS)).size() < 3;
                    seen = snapshots.progress().catalogChanges()) {
                test.operation().await(snapshots.progress().catalogChangeAfter(seen));
            }
            test.insert(USERS, "{_id: 'A', t: 'duplicate of a'}");
            try (Snapshot snapshot = snapshots.open()) {
                Validation validation = new Validation(
                                snapshot,
                                snapshot.catalog().get(USERS),
                                test.member().writeUnits().indexer(),
                                test.operation())
                        .run();
                assertThat(validation.errors()).isEmpty();
                assertThat(validation.keysPerIndex()).isEqualTo(Map.of("_id_", 2L, "unique", 2L, "text", 3L));
            }
        }
    }

    @Test
    void aResumedBuildSurvivesTheFailureOfAnother(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory)) {
            test.insert(USERS, "{a: 1, b: 1}", "{a: 1, b: [2, 3]}");
            test.member().collections().change(USERS, test.operation(), (unit, existing) -> {
                for (String spec : List.of("{key: {a: 1}, name: 'a', unique: true}", "{key: {b: 1}, name: 'b'}")) {
                    IndexDefinition definition = IndexDefinition.parse(TestMember.document(spec));
                    unit.changes()
                            .catalog(new CatalogChange.PutIndex(
                                    existing.orElseThrow().ident(),
                                    new IndexEntry(
                                            unit.primary().nextIdent(), definition, IndexEntry.State.BUILDING, 0)));
                }
                return true;
            });

            test.member().indexes().resume(test.operation());

            try (Snapshot snapshot = test.member().snapshot()) {
                Validation found = new Validation(
                                snapshot,
                                snapshot.catalog().get(USERS),
                                test.member().writeUnits().indexer(),
                                test.operation())
                        .run();
                assertThat(found.errors()).isEmpty();
                assertThat(found.keysPerIndex()).isEqualTo(Map.of("_id_", 2L, "b", 3L));
            }
        }
    }

    @Test
    void anInterruptedBuildResumesAtItsRecordedPosition(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory)) {
            test.insert(USERS, "{a: 1}", "{a: 2}", "{a: 3}");
            test.member().collections().change(USERS, test.operation(), (unit, existing) -> {
                IndexEntry index = new IndexEntry(
                        unit.primary().nextIdent(),
                        IndexDefinition.parse(TestMember.document("{key: {a: 1}, name: 'a'}")),
                        IndexEntry.State.BUILDING,
                        0);
                unit.changes()
                        .catalog(new CatalogChange.PutIndex(
                                existing.orElseThrow().ident(), index));
                // The first record's entry is left out, which shows whether the build scans it again.
                unit.changes()
                        .catalog(new CatalogChange.AddMultikey(
                                existing.get().ident(), index.ident(), 0, RecordId.of(1)));
                return true;
            });
            test.reopen();
            Snapshots snapshots = test.member().snapshots();
            for (long seen = snapshots.progress().catalogChanges();
                    CollectionSource.indexes(snapshots.catalog().get(USERS)).size() < 2;
                    seen = snapshots.progress().catalogChanges()) {
                test.operation().await(snapshots.progress().catalogChangeAfter(seen));
            }
            try (Snapshot snapshot = snapshots.open();
                    Rows rows = snapshot.entries(
                            snapshot.catalog().get(USERS).index("a").orElseThrow())) {
                List<Long> records = new ArrayList<>();
                for (boolean on = rows.first(); on; on = rows.next()) {
                    records.add(IndexStore.recordId(rows.key()).number());
                }
                assertThat(records).containsExactly(2L, 3L);
            }
        }
    }
}
