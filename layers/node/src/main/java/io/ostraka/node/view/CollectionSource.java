package io.ostraka.node.view;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.column.BlockCursor;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.catalog.RecordOrder;
import io.ostraka.node.heat.KeySampler;
import io.ostraka.node.layout.DocumentScan;
import io.ostraka.query.execute.Source;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.query.pipeline.NeutralOrder;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.PlannedIndex;
import io.ostraka.query.run.RunContext;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import io.ostraka.storage.SeriesCursor;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;

/** One collection in one snapshot, for the query engine. One thread at a time; lives as long as the snapshot. */
public final class CollectionSource implements TailedSource {
    private static final IndexKeyRange EVERY_KEY = new IndexKeyRange(
            KeyString.builder().add(new BsonMinKey(), false).before(),
            KeyString.builder().add(new BsonMaxKey(), false).after());

    private static final IndexKeyRange UNBOUNDED =
            new IndexKeyRange(KeyString.builder().before(), KeyString.builder().after());

    private static final int CHECKS_BEFORE_SHORTCUT = 32;

    private long ownershipChecks;
    private boolean ownsAll;
    private Optional<IndexRangeScan> implicitScan = Optional.empty();
    private final Snapshot snapshot;
    private final ReadableCollection collection;
    private final boolean counted;
    private final KeySampler.Reader sampler;
    private final Set<Integer> used = new HashSet<>(4); // each counts once for a plan, however many ranges it has

    public CollectionSource(Snapshot snapshot, ReadableCollection collection) {
        this(snapshot, collection, true);
    }

    /** @param counted whether the plan counts as one that uses its indexes */
    CollectionSource(Snapshot snapshot, ReadableCollection collection, boolean counted) {
        this.snapshot = snapshot;
        this.collection = collection;
        this.counted = counted;
        sampler = snapshot.sampler(collection);
    }

    /** The indexes a plan may use. */
    public static List<PlannedIndex> indexes(ReadableCollection collection) {
        List<PlannedIndex> ready = new ArrayList<>(collection.indexes().size());
        for (IndexEntry index : collection.indexes()) {
            if (index.isReady() && index.hasCurrentKeys() && !index.lacksArrayKeys()) {
                ready.add(new PlannedIndex(index.definition(), index.multikey()));
            }
        }
        return ready;
    }

    /** What the indexes are that a plan may use. */
    public static List<IndexDefinition> definitions(Optional<ReadableCollection> collection) {
        return collection
                .map(entry ->
                        indexes(entry).stream().map(PlannedIndex::definition).toList())
                .orElse(List.of());
    }

    @Override
    public Walk<Stored> records(boolean backwards) {
        if (counted) {
            snapshot.scanned(collection, false);
        }
        return collection.isClustered() && !collection.order().equals(Optional.of(RecordOrder.BY_ID))
                ? byId(backwards)
                : byRecord(backwards);
    }

    @Override
    public Walk<Stored> matching(Predicate<RawDocument> test) {
        if (collection.isClustered()) {
            return Source.matching(records(false), test);
        }
        if (counted) {
            snapshot.scanned(collection, false);
        }
        return walk(snapshot.stored(collection).scanInAnyOrder(), test);
    }

    /** The records in the order of their {@code _id}s. */
    private Walk<Stored> byId(boolean backwards) {
        Walk<Entry> entries = entries(collection.idIndex().definition(), EVERY_KEY, backwards);
        return new Walk<>() {
            @Override
            public Stored next() {
                for (Entry entry = entries.next(); entry != null; entry = entries.next()) {
                    Optional<RawDocument> document = snapshot.document(collection, entry.id());
                    if (document.isPresent()) {
                        return new Stored(entry.id(), sampler.examined(document.get()));
                    }
                }
                return null;
            }

            @Override
            public void close() {
                entries.close();
            }
        };
    }

    private Walk<Stored> byRecord(boolean backwards) {
        if (!backwards) {
            return recordsAfter(Optional.empty());
        }
        Rows rows = new RecordStore(collection.ident()).rows(snapshot.store());
        return new Walk<>() {
            private boolean started;
            private boolean ended;

            @Override
            public Stored next() {
                ended = ended || !(started ? rows.previous() : rows.last());
                started = true;
                return ended
                        ? null
                        : new Stored(RecordStore.recordId(rows.key()), sampler.examined(RawDocument.of(rows.value())));
            }

            @Override
            public void close() {
                ended = true;
                rows.close();
            }
        };
    }

    @Override
    public boolean isThere(RecordId id) {
        return snapshot.document(collection, id).isPresent();
    }

    @Override
    public Walk<Stored> recordsAfter(Optional<RecordId> last) {

        return walk(snapshot.stored(collection).scanAfter(last.orElse(RecordId.START)), _ -> true);
    }

    private Walk<Stored> walk(DocumentScan scan, Predicate<RawDocument> test) {
        return new Walk<>() {
            @Override
            public Stored next() {
                for (RawDocument document = scan.next(); document != null; document = scan.next()) {
                    if (test.test(sampler.examined(document))) {
                        return new Stored(scan.lazyId(), document);
                    }
                }
                return null;
            }

            @Override
            public void close() {
                scan.close();
            }
        };
    }

    @Override
    public Walk<Entry> entries(IndexDefinition definition, IndexKeyRange range, boolean backwards) {
        return entries(definition, List.of(range), backwards, true);
    }

    @Override
    public Walk<Entry> entries(
            IndexDefinition definition, List<IndexKeyRange> ranges, boolean backwards, boolean keys) {
        IndexEntry index = collection.index(definition.name()).orElseThrow();
        if (counted && used.add(index.ident())) {
            snapshot.used(index);
        }
        IndexRangeScan scan = new IndexRangeScan(snapshot, index, ranges, backwards, keys);
        if (index.isImplicit()) {
            implicitScan = Optional.of(scan);
        }
        return scan;
    }

    @Override
    public OptionalLong count(IndexDefinition definition, IndexKeyRange range, Runnable checkAlive) {
        IndexEntry index = collection.index(definition.name()).orElseThrow();
        OptionalLong count = index.isImplicit() ? countRecords(range, checkAlive) : OptionalLong.empty();
        if (count.isPresent() && counted && used.add(index.ident())) {
            snapshot.used(index);
        }
        return count;
    }

    /** The entries of an implicit index are the records, so a scan of all of them would read every document. */
    private OptionalLong countRecords(IndexKeyRange range, Runnable checkAlive) {
        // The counter omits a transaction's own writes.
        return range.equals(UNBOUNDED)
                        && !collection.isTimeSeries()
                        && !snapshot.store().isView()
                        && snapshot.hasExactTotals()
                ? OptionalLong.of(snapshot.totals(collection).documents())
                : snapshot.stored(collection).countIfCheap(range, checkAlive);
    }

    @Override
    public Optional<RawDocument> fetch(RecordId id) {
        Optional<RawDocument> document =
                implicitScan.isPresent() ? implicitScan.get().document(id) : Optional.empty();
        if (document.isEmpty()) {
            document = snapshot.document(collection, id);
        }
        if (document.isPresent()) {
            sampler.examined(document.get());
            if (counted) {
                sampler.found(document.get());
            }
        }
        return document;
    }

    @Override
    public void firstMatch(RecordId id) {
        if (counted) {
            sampler.found(() -> snapshot.document(collection, id));
        }
    }

    @Override
    public boolean owns(RawDocument document) {
        if (++ownershipChecks == CHECKS_BEFORE_SHORTCUT) {
            ownsAll = snapshot.hasNoOrphans(collection);
        }
        return ownsAll || Snapshot.owns(collection, document);
    }

    @Override
    public BlockCursor blocks(Optional<IndexDefinition> index) {
        if (counted) {
            index.flatMap(definition -> collection.index(definition.name()))
                    .ifPresentOrElse(snapshot::used, () -> snapshot.scanned(collection, false));
        }
        return new SeriesCursor(snapshot.store(), collection.ident());
    }

    /**
     * Splits a pipeline into the query on a collection and the stages that follow it. Adds a sort if the query's plan would show
     * the order of a field that a view hides.
     *
     * @param query converts the pushed stages
     */
    public static Pipeline.Pushdown pushdown(
            Pipeline pipeline,
            Snapshot snapshot,
            Optional<ReadableCollection> collection,
            RunContext context,
            Function<Pipeline.Pushdown, FindQuery> query) {
        Pipeline.Pushdown plain = pushdown(pipeline, collection);
        return collection
                .flatMap(stored -> context.indexes().visibleFieldsOf(stored.namespace()))
                .filter(_ -> !pipeline.hasOwnDocuments()
                        && pipeline.search().isEmpty()
                        && Selection.of(query.apply(plain), context)
                                .needsNeutralOrder(snapshot, collection.orElseThrow()))
                .map(visible -> pushdown(NeutralOrder.impose(pipeline, visible), collection))
                .orElse(plain);
    }

    /** Orders the equal scores of a search if its index, which is built in record order, would show a field that a view hides. */
    public static Pipeline inNeutralSearchOrder(
            Pipeline pipeline, Optional<ReadableCollection> collection, RunContext context) {
        return collection
                .flatMap(stored -> context.indexes()
                        .visibleFieldsOf(stored.namespace())
                        .filter(visible -> !PlanOrder.isRecordOrderVisible(stored, visible)))
                .map(visible -> NeutralOrder.impose(pipeline, visible))
                .orElse(pipeline);
    }

    private static Pipeline.Pushdown pushdown(Pipeline pipeline, Optional<ReadableCollection> collection) {
        return collection.filter(ReadableCollection::isTimeSeries).isPresent()
                ? pipeline.pushdownOnTimeSeries(definitions(collection))
                : pipeline.pushdown(definitions(collection));
    }
}
