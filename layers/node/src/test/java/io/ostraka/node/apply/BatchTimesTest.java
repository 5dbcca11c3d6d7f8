package io.ostraka.node.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.change.Proposal;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.replication.LogEntry;
import io.ostraka.replication.LogPosition;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import io.ostraka.storage.RecordNumbers;
import io.ostraka.storage.RecordTable;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The times that a batch's writers, snapshot reads and restores get. */
class BatchTimesTest {
    private static final RawDocument DOCUMENT = new RawBuilder().put("_id", 1).build();
    private static final UUID INCARNATION = new UUID(1, 1);
    private static final CollectionEntry COLLECTION =
            CollectionEntry.fresh(1, 2, new Namespace("d", "c"), new UUID(0, 2), new BsonDocument());
    private static final Change STAMPED = new Change.PutStamped(
            COLLECTION.ident(),
            RecordId.of(1),
            new RawBuilder().put("_id", 1).put("time", new BsonTimestamp(0)).build(),
            false);

    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private LogPosition position = LogPosition.start(INCARNATION);
    private Engine engine;
    private StateMachine machine;

    @BeforeEach
    void open(@TempDir Path root) {
        engine = Engine.open(root.resolve("db"), resources);
        machine = StateMachine.open(engine, new HybridClock(Clock.SYSTEM), INCARNATION);
        machine.apply(List.of(entry(10, new Change.OfCatalog(new CatalogChange.Create(COLLECTION)))));
    }

    @AfterEach
    void close() {
        machine.close();
        engine.close();
        resources.close();
    }

    @Test
    void eachWriteHasItsOwnTimeAndIsVisibleAtIt() {
        assertThat(machine.apply(List.of(entry(20), entry(30), entry(25)))).containsExactly(30L, 31L, 32L);
        assertThat(countAt(29)).isEqualTo(1);
        assertThat(countAt(30)).isEqualTo(2);
    }

    @Test
    void aBatchWithACommitOfAnEarlierFormatTakesEffectAtOnce() {
        List<LogEntry> batch = List.of(entry(30), entry(30, STAMPED), entry(30));
        assertThat(machine.apply(batch)).containsExactly(32L, 32L, 32L);
        assertThat(countAt(31)).isEqualTo(1);
        assertThat(countAt(32)).isEqualTo(5);
        RedoRecord record = new RedoRecord(10, 32, batch);
        assertThat(record.upTo(31)).isEmpty();
        assertThat(record.upTo(32)).contains(record);
    }

    @Test
    void aRestoreStopsWithinABatchAndKeepsItsTimes() {
        RedoRecord record = new RedoRecord(10, 32, List.of(entry(20), entry(25), entry(30)));
        assertThat(record.upTo(29)).isEmpty();
        assertThat(record.upTo(30).orElseThrow().entries()).hasSize(1);
        RedoRecord prefix = record.upTo(31).orElseThrow();
        assertThat(prefix.time()).isEqualTo(31);
        assertThat(machine.apply(prefix.entries())).containsExactly(30L, 31L);
    }

    @Test
    void aRestoreOmitsAProposalUnlessItReachesItsLastEntry() {
        Change three = new Change.SeparateEntries(3);
        RedoRecord record = new RedoRecord(10, 36, List.of(entry(20, three), entry(25), entry(30, three)));
        assertThat(record.upTo(31)).isEmpty();
        RedoRecord prefix = record.upTo(35).orElseThrow();
        assertThat(prefix.time()).isEqualTo(33);
        assertThat(machine.apply(prefix.entries())).containsExactly(32L, 33L);
    }

    @Test
    void pastReadsHideATableThatCommittedAfterAHigherRecord() {
        DocumentSum one = DocumentSum.of(DOCUMENT);
        machine.apply(List.of(counted(20, one, new Change.PutRecord(1, RecordId.of(13), DOCUMENT))));
        for (long number : new long[] {12, 11, 14}) {
            RecordId id = RecordId.of(number);
            RecordTable table = engine.files()
                    .buildTable(1, new RecordNumbers(number, number), new TreeMap<>(Map.of(id, DOCUMENT)))
                    .orElseThrow();
            machine.apply(List.of(counted(
                    30,
                    one,
                    new Change.PutEntry(2, KeyString.of(DOCUMENT.get("_id")), id, true),
                    new Change.Ingest(table))));
        }
        machine.apply(List.of(counted(40, one.negated(), new Change.DeleteRecord(1, RecordId.of(12)))));

        assertThat(numbersAt(29, Family.RECORDS)).containsExactly(1L, 13L);
        assertThat(numbersAt(30, Family.RECORDS)).containsExactly(1L, 12L, 13L);
        assertThat(numbersAt(30, Family.INDEX)).containsExactly(12L);
        assertThat(numbersAt(31, Family.RECORDS)).containsExactly(1L, 11L, 12L, 13L);
        assertThat(numbersAt(32, Family.INDEX)).containsExactly(11L, 12L, 14L);
    }

    private List<Long> numbersAt(long time, Family family) {
        int ident = family == Family.RECORDS ? 1 : 2;
        List<Long> numbers = new ArrayList<>();
        try (Snapshot snapshot = new Snapshots(engine, machine).at(time).orElseThrow();
                Rows rows = snapshot.store().rows(family, Keys.ofInt(ident), Keys.ofInt(ident + 1))) {
            for (boolean on = rows.first(); on; on = rows.next()) {
                numbers.add(RecordId.numberAtEnd(rows.key()));
            }
        }
        return numbers;
    }

    private long countAt(long time) {
        try (Snapshot snapshot = new Snapshots(engine, machine).at(time).orElseThrow()) {
            return snapshot.totals(COLLECTION).documents();
        }
    }

    /** Inserts one record, so that the collection's count shows how many entries a snapshot includes. */
    private LogEntry entry(long reading, Change... changes) {
        Change insert = new Change.PutRecord(1, RecordId.of(position.index() + 1), DOCUMENT);
        return counted(
                reading,
                DocumentSum.of(DOCUMENT),
                Stream.concat(Stream.of(insert), Stream.of(changes)).toArray(Change[]::new));
    }

    private LogEntry counted(long reading, DocumentSum added, Change... changes) {
        position = position.next(1);
        return new LogEntry(
                position,
                1,
                ProposalCodec.encode(new Proposal(
                        reading,
                        Stream.concat(Stream.of(new Change.Count(1, added, DocumentSum.NONE)), Stream.of(changes))
                                .toList())));
    }
}
