package io.ostraka.node.view;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.path.FieldPath;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.column.BlockQuery;
import io.ostraka.query.column.BlockSummary;
import io.ostraka.query.column.MeasurementBlock;
import io.ostraka.query.execute.BlockSource;
import io.ostraka.query.execute.Source;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.storage.BlockVersion;
import io.ostraka.storage.RecordScan;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads one collection's blocks in a snapshot, through the {@link BlockCache}. */
@NullMarked
record CollectionBlocks(View view, ReadableCollection collection, boolean counted) implements BlockSource {
    private static final int MIN_DOCUMENTS = 2 * BlockVersion.RECORDS;

    /** If fewer than one in this many record numbers are in use, most blocks would be empty. */
    private static final int MAX_SPARSENESS = 16;

    /** The summaries of a longer path could displace each other from the cache. */
    private static final int MAX_PATH_LENGTH = 128;

    private int ident() {
        return collection.ident();
    }

    /** Returns the numbers of all blocks, or none if they are too few or too sparse. */
    List<Long> numbers() {
        long documents = view.totals(collection).documents();
        if (documents < MIN_DOCUMENTS) {
            return List.of();
        }
        try (Rows rows = view.records(collection)) {
            long first = rows.first() ? RecordStore.recordId(rows.key()).number() : 0;
            long last = rows.last() ? RecordStore.recordId(rows.key()).number() : 0;
            return last - first > MAX_SPARSENESS * documents
                    ? List.of()
                    : LongStream.rangeClosed(first / BlockVersion.RECORDS, last / BlockVersion.RECORDS)
                            .boxed()
                            .toList();
        }
    }

    @Override
    public List<Long> summarized(int paths) {
        long bytes = view.totals(collection).documents() / BlockVersion.RECORDS * paths * BlockSummary.MAX_BYTES;
        List<Long> numbers = bytes > view.blocks().capacity() ? List.of() : numbers();
        if (counted && !numbers.isEmpty()) {
            view.scanned(collection, false);
        }
        return numbers;
    }

    @Override
    public BlockSummary summary(long block, FieldPath path, Runnable checkpoint) {
        Optional<BlockVersion> version = view.store().blockVersion(ident(), block);
        if (version.isEmpty() || path.text().length() > MAX_PATH_LENGTH) {
            return BlockSummary.UNKNOWN;
        }
        BlockCache.Key key = new BlockCache.Key(ident(), block, Set.of(path.text()), true);
        Optional<BlockCache.Entry> cached = view.blocks().find(key, version.get());
        if (cached.isPresent()) {
            return cached.get().summary();
        }
        try (DocumentStream documents = documents(block)) {
            BlockSummary built = BlockSummary.of(documents, path, checkpoint);
            view.blocks().put(key, new BlockCache.Entry(version.get(), Optional.empty(), built));
            return built;
        }
    }

    @Override
    public Source.Walk<Source.Stored> records(long block) {
        long first = block * BlockVersion.RECORDS;
        return new CollectionSource(view, collection, false)
                .recordsBetween(RecordId.position(first - 1), first + BlockVersion.RECORDS);
    }

    @Override
    public Optional<MeasurementBlock> columns(long block, BlockQuery query) {
        Optional<BlockVersion> version = view.store().blockVersion(ident(), block);
        if (version.isEmpty()) {
            return Optional.empty();
        }
        BlockCache.Key key = new BlockCache.Key(ident(), block, query.fields(), false);
        Optional<BlockCache.Entry> cached = view.blocks().find(key, version.get());
        if (cached.isPresent()) {
            return cached.get().columns();
        }
        try (DocumentStream documents = documents(block)) {
            Optional<MeasurementBlock> built =
                    MeasurementBlock.build(documents, BlockVersion.RECORDS, query.layout(), query.fields());
            view.blocks().put(key, new BlockCache.Entry(version.get(), built, BlockSummary.UNKNOWN));
            return built;
        }
    }

    /** Returns a block's columns only if they are cached. */
    Optional<MeasurementBlock> cached(long block, BlockQuery query) {
        return view.store()
                .blockVersion(ident(), block)
                .flatMap(version ->
                        view.blocks().find(new BlockCache.Key(ident(), block, query.fields(), false), version))
                .flatMap(BlockCache.Entry::columns);
    }

    @Override
    public DocumentStream documents(long block) {
        long first = block * BlockVersion.RECORDS;
        RecordScan scan = new RecordScan(view.store(), new RecordStore(ident()), RecordId.position(first - 1));
        return new DocumentStream() {
            @Override
            public @Nullable RawDocument next() {
                byte[] document = scan.next();
                return document == null || scan.id().number() >= first + BlockVersion.RECORDS
                        ? null
                        : RawDocument.of(document);
            }

            @Override
            public void close() {
                scan.close();
            }
        };
    }
}
