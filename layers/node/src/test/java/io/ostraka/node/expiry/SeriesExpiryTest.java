package io.ostraka.node.expiry;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.column.BlockCursor;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.command.maintenance.Validation;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.series.SeriesSealer;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.run.RunContext;
import io.ostraka.storage.SeriesCursor;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SeriesExpiryTest {
    private static final Namespace SERIES = new Namespace("test", "series");
    private static final long FUTURE = 1L << 45;
    private static final QueryLimits NO_TABLE_SCAN = new QueryLimits(16 << 20, 16 << 20, 1, true);

    private TestMember test;
    private TtlMonitor monitor;

    @BeforeEach
    void open(@TempDir Path directory) {
        test = new TestMember(directory);
        monitor = new TtlMonitor(
                test.member().writeUnits(),
                test.member().snapshots(),
                PlacementGuard.OPEN,
                test.member().background(),
                test.member().editor(),
                () -> new RunContext(0, new BsonTimestamp(), () -> {}, new Random(0), NO_TABLE_SCAN),
                new TtlSchedule(TtlSchedule.DEFAULT_INTERVAL));
    }

    @AfterEach
    void close() {
        test.close();
    }

    private void create(String options, String... indexes) {
        test.member()
                .collections()
                .create(
                        SERIES,
                        new CollectionWriter.Definition(
                                Optional.empty(),
                                BsonDocument.parse(
                                        "{timeseries: {timeField: 't', metaField: 'm', granularity: 'seconds'}"
                                                + options + "}"),
                                Stream.of(indexes)
                                        .map(index -> IndexDefinition.parse(TestMember.document(index)))
                                        .toList(),
                                Optional.empty()),
                        test.operation());
    }

    private void insert(int series, long from, int count) {
        String[] documents = LongStream.range(from, from + count)
                .mapToObj(time -> "{m: " + series + ", t: {$date: " + time + "}}")
                .toArray(String[]::new);
        assertThat(test.insert(SERIES, documents).errors()).isEmpty();
    }

    private void seal() {
        new SeriesSealer(
                        test.member().writeUnits(),
                        PlacementGuard.OPEN,
                        test.member().snapshots().catalog().get(SERIES),
                        test.operation())
                .runThoroughly(test.member().background());
    }

    private void assertRemaining(long count) {
        try (Snapshot snapshot = test.member().snapshot()) {
            CollectionEntry series = snapshot.catalog().get(SERIES);
            assertThat(snapshot.totals(series).documents()).isEqualTo(count);
            assertThat(new Validation(
                                    snapshot, series, test.member().writeUnits().indexer(), test.operation())
                            .run()
                            .errors())
                    .isEmpty();
        }
    }

    @Test
    void wholeBlocksLeaveNoWorkForTheSealer() {
        create(", expireAfterSeconds: 1");
        insert(1, 0, 2_100);
        seal();
        assertThat(monitor.expire(test.operation())).isEqualTo(2_100);
        try (Snapshot snapshot = test.member().snapshot();
                BlockCursor cursor = new SeriesCursor(
                        snapshot.store(), snapshot.catalog().get(SERIES).ident())) {
            assertThat(cursor.peek(new byte[0], false))
                    .as("a block or a deletion marker")
                    .isNull();
        }
        test.reopen();
        assertRemaining(0);
    }

    @Test
    void aPartialRuleSparesOtherSeriesAndTheRestOfABlock() {
        create("", "{key: {t: 1}, name: 't', expireAfterSeconds: 1, partialFilterExpression: {m: 1}}");
        insert(0, 0, 50);
        insert(1, 0, 50);
        insert(1, FUTURE, 20);
        seal();
        insert(1, 7, 1);
        assertThat(monitor.expire(test.operation())).isEqualTo(51);
        assertRemaining(70);
    }

    @Test
    void anUnconvertedSeriesExpiresDespiteNotablescan() {
        create(", expireAfterSeconds: 1");
        try (WriteUnit unit = test.member().writeUnits().begin()) {
            unit.changes()
                    .catalog(new CatalogChange.SetOrder(
                            unit.catalog().get(SERIES).ident(), Optional.empty()));
            unit.commit(test.operation());
        }
        insert(1, 0, 3);
        insert(1, FUTURE, 2);

        assertThat(monitor.expire(test.operation())).isEqualTo(3);
        assertRemaining(2);
    }

    @Test
    void aTurnContinuesAfterThePreviousOne() {
        create(", expireAfterSeconds: 1");
        insert(1, 0, 13_000);
        Set<Integer> pending = monitor.allRules();
        long first = monitor.round(pending, test.operation());
        assertThat(pending).hasSize(1);
        insert(0, 0, 5);
        assertThat(first + monitor.round(pending, test.operation())).isEqualTo(13_000);
        assertThat(pending).isEmpty();
        assertThat(monitor.expire(test.operation())).isEqualTo(5);
        assertRemaining(0);
    }
}
