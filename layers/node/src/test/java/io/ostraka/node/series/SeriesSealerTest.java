package io.ostraka.node.series;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.column.BlockCursor;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.command.maintenance.Validation;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.storage.SeriesCursor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Interrupts the conversion and sealing of a time series after each proposal. */
class SeriesSealerTest {
    private static final Namespace SERIES = new Namespace("test", "series");
    private static final int STEPPED = 40;
    private static final int FINISHED = 41;

    private final Set<RawDocument> expected = new HashSet<>();

    /** Commits one step and ends the process without closing anything. */
    public static void main(String[] arguments) {
        Runtime.getRuntime().halt(commitOneStep(new TestMember(Path.of(arguments[0]))) ? STEPPED : FINISHED);
    }

    private static boolean commitOneStep(TestMember test) {
        Snapshots snapshots = test.member().snapshots();
        SeriesSealer pass = new SeriesSealer(
                test.member().writeUnits(),
                PlacementGuard.OPEN,
                snapshots.catalog().get(SERIES),
                test.operation());
        for (long before = snapshots.time(); snapshots.time() == before; ) {
            if (!pass.step()) {
                return false;
            }
        }
        return true;
    }

    /** Creates a time series as data format 6 has it. It is too small for the background task, and takes several steps. */
    private void createInInsertionOrder(TestMember test) {
        test.member()
                .collections()
                .create(
                        SERIES,
                        new CollectionWriter.Definition(
                                Optional.empty(),
                                BsonDocument.parse(
                                        "{timeseries: {timeField: 't', metaField: 'm', granularity: 'seconds'}}"),
                                List.of(IndexDefinition.parse(
                                        TestMember.document("{key: {m: 1, t: 1}, name: 'series'}"))),
                                Optional.empty()),
                        test.operation());
        try (WriteUnit unit = test.member().writeUnits().begin()) {
            unit.changes()
                    .catalog(new CatalogChange.SetOrder(
                            unit.catalog().get(SERIES).ident(), Optional.empty()));
            unit.commit(test.operation());
        }
        insert(test, 900);
    }

    private void insert(TestMember test, int count) {
        String[] documents = IntStream.range(expected.size(), expected.size() + count)
                .mapToObj(id -> "{_id: " + id + ", m: " + id % 3 + ", t: {$date: " + id + "}, text: '"
                        + "x".repeat(3_000) + "'}")
                .toArray(String[]::new);
        assertThat(test.insert(SERIES, documents).errors()).isEmpty();
        Stream.of(documents).map(TestMember::document).forEach(expected::add);
    }

    private void assertIntact(TestMember test) {
        try (Snapshot snapshot = test.member().snapshots().open();
                RecordCursor rows =
                        snapshot.stored(snapshot.catalog().get(SERIES)).scan()) {
            Set<RawDocument> missing = new HashSet<>(expected);
            while (rows.next()) {
                assertThat(missing.remove(rows.document())).isTrue();
            }
            assertThat(missing).isEmpty();
            assertThat(new Validation(
                                    snapshot,
                                    snapshot.catalog().get(SERIES),
                                    test.member().writeUnits().indexer(),
                                    test.operation())
                            .run()
                            .errors())
                    .isEmpty();
        }
        assertThat(test.insert(SERIES, "{_id: 5, t: {$date: 0}}").errors()).hasSize(1);
    }

    private static void assertSealed(TestMember test) {
        CollectionEntry series = test.member().snapshots().catalog().get(SERIES);
        assertThat(series.index("series").orElseThrow().isImplicit()).isTrue();
        try (Snapshot snapshot = test.member().snapshots().open();
                BlockCursor cursor = new SeriesCursor(snapshot.store(), series.ident())) {
            assertThat(cursor.seek(new byte[0], false)).isTrue();
            assertThat(cursor.block()).isNotNull();
        }
    }

    @Test
    void writesContinueBetweenTheSteps(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory)) {
            createInInsertionOrder(test);
            while (commitOneStep(test)) {
                insert(test, 1);
                assertIntact(test);
            }
            test.reopen();
            assertIntact(test);
            assertSealed(test);
        }
    }

    @Test
    @Tag("long")
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    void aCrashAfterEachStepLosesNothing(@TempDir Path directory) throws IOException, InterruptedException {
        try (TestMember test = new TestMember(directory)) {
            createInInsertionOrder(test);
        }
        for (int status = STEPPED; status == STEPPED; ) {
            status = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "--enable-native-access=ALL-UNNAMED",
                            "-XX:TieredStopAtLevel=1",
                            "-D" + CheckedMode.PROPERTY + "=" + CheckedMode.ENABLED,
                            "-cp",
                            System.getProperty("java.class.path"),
                            SeriesSealerTest.class.getName(),
                            directory.toString())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .waitFor();
            assertThat(status).isIn(STEPPED, FINISHED);
            try (TestMember test = new TestMember(directory)) {
                assertIntact(test);
                if (status == FINISHED) {
                    assertSealed(test);
                }
            }
        }
    }
}
