package io.ostraka.node.layout;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.HashVersion;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.series.SeriesSealer;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexKeyRange;
import java.math.BigInteger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares every read of each layout with a model, after inserts, deletes and sealing. */
@ParameterizedClass
@EnumSource
class StoredCollectionTest {
    enum Kind {
        INSERTION_ORDER(InsertionOrder.class, "{}", "{k: 1}"),
        MULTIKEY_INDEX(InsertionOrder.class, "{}", "{k: 1, tags: 1}"),
        KEY_ORDER(KeyOrder.class, "{}", "{k: 1}"),
        SERIES_ORDER(
                SeriesOrder.class,
                "{timeseries: {timeField: 't', metaField: 'k', granularity: 'seconds'}}",
                "{k: 1, t: 1}"),
        SERIES_WITH_STORED_INDEX(SeriesOrder.class, SERIES_ORDER.options, "{k: 1}");

        private final Class<? extends Layout> layout;
        private final String options;
        private final String index;

        Kind(Class<? extends Layout> layout, String options, String index) {
            this.layout = layout;
            this.options = options;
            this.index = index;
        }
    }

    private static final Namespace THINGS = new Namespace("test", "things");
    private static final ShardKey KEY =
            ShardKey.parse(BsonDocument.parse("{k: 1}")).withHashVersion(HashVersion.V3);
    private static final int KEYS = 12;

    private final Kind kind;
    private final Random random = new Random(1);
    private final Set<RawDocument> model = new HashSet<>();
    private TestMember test;
    private CollectionEntry entry;
    private Snapshot snapshot;
    private StoredCollection stored;
    private int nextId;

    StoredCollectionTest(Kind kind) {
        this.kind = kind;
    }

    @BeforeEach
    void fill(@TempDir Path directory) {
        test = new TestMember(directory);
        Ownership all = Ownership.of(
                KEY.withLayoutFields(1),
                new PlacementVersion(new Generation(new ObjectId(), new BsonTimestamp(1, 1)), 1, 0),
                KeyRanges.of(List.of(new KeyRange(KEY.lowest(), KEY.highest()))));
        IndexDefinition index = IndexDefinition.parse(TestMember.document("{key: " + kind.index + ", name: 'k'}"));
        CollectionWriter.Definition definition = new CollectionWriter.Definition(
                Optional.empty(),
                BsonDocument.parse(kind.options),
                List.of(index),
                Optional.of(all).filter(_ -> kind == Kind.KEY_ORDER));
        test.member().collections().create(THINGS, definition, test.operation());
        insert(1_500);
        entry = test.member().snapshots().catalog().get(THINGS);
        if (entry.isTimeSeries()) {
            new SeriesSealer(test.member().writeUnits(), PlacementGuard.OPEN, entry, test.operation())
                    .runThoroughly(test.member().background());
        }
        deleteSome();
        insert(200);
        snapshot = test.member().snapshot();
        entry = snapshot.catalog().get(THINGS);
        stored = snapshot.stored(entry);
        assertThat(stored.layout()).isInstanceOf(kind.layout);
        assertThat(snapshot.store().isSealed(entry.ident())).isEqualTo(entry.isTimeSeries());
    }

    @AfterEach
    void close() {
        snapshot.close();
        test.close();
    }

    private void insert(int count) {
        List<RawDocument> documents = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            documents.add(TestMember.document(
                    "{_id: " + ++nextId + ", k: " + random.nextInt(KEYS) + ", t: {$date: " + random.nextInt(1_000_000)
                            + "}, tags: [1, 2], text: '" + new BigInteger(400, random).toString(36) + "'}"));
        }
        assertThat(test.member()
                        .inserter()
                        .insert(THINGS, documents, true, test.operation())
                        .errors())
                .isEmpty();
        model.addAll(documents);
    }

    private void deleteSome() {
        try (WriteUnit unit = test.member().writeUnits().begin()) {
            try (RecordCursor records = unit.snapshot().stored(entry).scan()) {
                while (records.next()) {
                    if (random.nextInt(5) == 0) {
                        RawDocument document = records.document();
                        unit.changes().delete(entry, records.id(), document, unit.keys(entry, document), true);
                        assertThat(model.remove(document)).isTrue();
                    }
                }
            }
            unit.commit(test.operation());
        }
    }

    private static int keyOf(RawDocument document) {
        return document.find("k").int32();
    }

    private static byte[] bound(int key) {
        return KEY.bounds().encode(new BsonDocument("k", new BsonInt32(key)));
    }

    /** Reads in steps of random length, each with a new cursor. */
    private List<RawDocument> readInSteps(Function<Optional<byte[]>, RecordCursor> open) {
        List<RawDocument> found = new ArrayList<>();
        Optional<byte[]> position = Optional.empty();
        while (true) {
            try (RecordCursor records = open.apply(position)) {
                for (int left = 1 + random.nextInt(100); left > 0; left--) {
                    if (!records.next()) {
                        return found;
                    }
                    assertThat(stored.get(records.id())).contains(records.document());
                    found.add(records.document());
                    position = Optional.of(records.position());
                }
            }
        }
    }

    private static void assertEachOnce(List<RawDocument> found, Set<RawDocument> expected) {
        assertThat(found).hasSameSizeAs(expected);
        assertThat(new HashSet<>(found)).isEqualTo(expected);
    }

    @Test
    void scansReturnEachRecordOnce() {
        RecordSpan all = RecordSpan.all(entry);
        assertEachOnce(
                readInSteps(after -> stored.scan(after.map(all::afterPosition).orElse(all))), model);
        assertEachOnce(
                readInSteps(
                        after -> stored.bulkScan(after.map(all::afterPosition).orElse(all))),
                model);

        ShardKeyIndex index = stored.requireShardKeyIndex(KEY);
        for (int i = 0; i < 6; i++) {
            int min = random.nextInt(KEYS + 1);
            int max = min + 1 + random.nextInt(5);
            KeyRange range = new KeyRange(bound(min), bound(max));
            Set<RawDocument> expected = model.stream()
                    .filter(document -> keyOf(document) >= min && keyOf(document) < max)
                    .collect(Collectors.toSet());

            List<RawDocument> scanned = readInSteps(after -> index.scan(range, after));
            assertEachOnce(scanned, expected);
            assertThat(scanned).isSortedAccordingTo(Comparator.comparingInt(StoredCollectionTest::keyOf));
            assertThat(readInBatches(index, range)).isEqualTo(scanned);
            assertThat(index.hasOneKey(range))
                    .isEqualTo(expected.stream()
                                    .map(StoredCollectionTest::keyOf)
                                    .distinct()
                                    .count()
                            == 1);

            Optional<RecordSpan> span = RecordSpan.within(entry, KEY, range);
            assertThat(span.isPresent()).isEqualTo(kind == Kind.KEY_ORDER);
            span.ifPresent(within -> assertEachOnce(
                    readInSteps(after ->
                            stored.bulkScan(after.map(within::afterPosition).orElse(within))),
                    expected));
        }
    }

    @Test
    void aScanInAnyOrderIsTheSameWithColdAndWarmCaches() {
        List<RawDocument> written = readInAnyOrder();
        assertEachOnce(written, model);

        snapshot.close();
        test.reopen();
        snapshot = test.member().snapshot();
        stored = snapshot.stored(snapshot.catalog().get(THINGS));
        assertThat(readInAnyOrder()).isEqualTo(written);
        assertThat(readInAnyOrder()).isEqualTo(written);

        // The cache now holds later states than the snapshot.
        deleteSome();
        insert(100);
        assertThat(readInAnyOrder()).isEqualTo(written);
    }

    private List<RawDocument> readInAnyOrder() {
        List<RawDocument> found = new ArrayList<>();
        List<RecordId> ids = new ArrayList<>();
        try (DocumentScan scan = stored.scanInAnyOrder()) {
            for (RawDocument document = scan.next(); document != null; document = scan.next()) {
                found.add(document);
                ids.add(scan.id());
            }
        }
        assertThat(ids.stream().map(id -> stored.get(id).orElseThrow()).toList())
                .isEqualTo(found);
        return found;
    }

    @Test
    void anIndexCountsOnlyWideRangesOfOrderKeys() {
        test.member().engine().flush();
        if (kind == Kind.KEY_ORDER) {
            long wide = model.stream().filter(document -> keyOf(document) > 0).count();
            assertThat(RangeCounter.count(stored, keys(1, KEYS), () -> {})).hasValue(wide);
            assertThat(RangeCounter.count(stored, keys(1, 2), () -> {})).isEmpty();
        }
        // These records are cached, or not in key order.
        assertThat(stored.countIfCheap(keys(1, KEYS), () -> {})).isEmpty();
    }

    private static IndexKeyRange keys(int min, int max) {
        return new IndexKeyRange(bound(min), bound(max));
    }

    private static List<RawDocument> readInBatches(ShardKeyIndex index, KeyRange range) {
        class Batch implements DocumentBatch {
            final List<RawDocument> documents = new ArrayList<>();
            Optional<byte[]> last = Optional.empty();
            long left;

            @Override
            public boolean add(byte[] position, Optional<RawDocument> document) {
                last = Optional.of(position);
                documents.add(document.orElseThrow());
                left -= document.orElseThrow().size();
                return left > 0;
            }

            @Override
            public long bytesLeft() {
                return left;
            }
        }
        Batch batch = new Batch();
        do {
            batch.left = 3_000;
        } while (!index.fillBatch(range, batch.last, _ -> true, batch, Clock.SYSTEM));
        return batch.documents;
    }

    @Test
    void samplesAndEstimatesAgreeWithTheData() {
        List<RawDocument> sample = new ArrayList<>();
        stored.sampler().draw(100, random::nextLong, sample::add);
        assertThat(sample).hasSize(100).doesNotHaveDuplicates().allMatch(model::contains);

        KeyRange everything = new KeyRange(KEY.lowest(), KEY.highest());
        test.member().engine().flush();
        OptionalLong estimate = stored.requireShardKeyIndex(KEY).estimateBytes(everything);
        if (entry.isTimeSeries()) {
            assertThat(estimate).isEmpty();
        } else {
            long bytes = model.stream().mapToLong(RawDocument::size).sum();
            assertThat(estimate.orElseThrow()).isBetween(bytes / 2, bytes);
        }

        try (RecordCursor records = stored.scan()) {
            while (records.next()) {
                Optional<RecordId> located = stored.locate(records.id().number());
                assertThat(located).isEqualTo(Optional.of(records.id()).filter(_ -> !entry.isTimeSeries()));
            }
        }
    }
}
