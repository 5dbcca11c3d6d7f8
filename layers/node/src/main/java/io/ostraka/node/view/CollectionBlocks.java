package io.ostraka.node.view;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.column.BlockQuery;
import io.ostraka.query.column.MeasurementBlock;
import io.ostraka.query.execute.BlockSource;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.storage.BlockVersion;
import io.ostraka.storage.RecordScan;
import io.ostraka.storage.RecordStore;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads one collection's blocks in a snapshot, through the {@link BlockCache}. */
@NullMarked
record CollectionBlocks(View view, int ident) implements BlockSource {

    @Override
    public Optional<MeasurementBlock> columns(long block, BlockQuery query) {
        Optional<BlockVersion> version = view.store().blockVersion(ident, block);
        if (version.isEmpty()) {
            return Optional.empty();
        }
        BlockCache.Key key = new BlockCache.Key(ident, block, query.fields());
        Optional<BlockCache.Entry> cached = view.blocks().find(key, version.get());
        if (cached.isPresent()) {
            return cached.get().columns();
        }
        try (DocumentStream documents = documents(block)) {
            Optional<MeasurementBlock> built =
                    MeasurementBlock.build(documents, BlockVersion.RECORDS, query.layout(), query.fields());
            view.blocks().put(key, new BlockCache.Entry(version.get(), built));
            return built;
        }
    }

    /** Returns a block's columns only if they are cached. */
    Optional<MeasurementBlock> cached(long block, BlockQuery query) {
        return view.store()
                .blockVersion(ident, block)
                .flatMap(version -> view.blocks().find(new BlockCache.Key(ident, block, query.fields()), version))
                .flatMap(BlockCache.Entry::columns);
    }

    @Override
    public DocumentStream documents(long block) {
        long first = block * BlockVersion.RECORDS;
        RecordScan scan = new RecordScan(view.store(), new RecordStore(ident), Math.max(0, first - 1));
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
