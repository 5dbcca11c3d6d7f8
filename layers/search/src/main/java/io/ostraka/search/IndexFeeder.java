package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.Directories;
import io.ostraka.core.log.LogEvent;
import io.ostraka.node.apply.RecordLog;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.RecordSpan;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.search.Mappings;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexNotFoundException;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.MMapDirectory;
import org.apache.lucene.store.NRTCachingDirectory;
import org.apache.lucene.store.NoLockFactory;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the Lucene files of one index. Indexing a record replaces its earlier version, so any step can be repeated. One thread at a
 * time may write, each with a snapshot no older than the last.
 */
@NullMarked
final class IndexFeeder implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(IndexFeeder.class);
    private static final int STEP_BYTES = 16 << 20;

    /** The JVM indexes one larger document at a time, since each can take its whole {@link DocumentBudget}. */
    private static final int LARGE_DOCUMENT_BYTES = 256 << 10;

    static final Object LARGE_DOCUMENTS = new Object();

    private final Mappings mappings;
    private final Directory directory;
    private final IndexWriter writer;
    private volatile IndexCheckpoint checkpoint;
    private @Nullable IndexCheckpoint committed;

    /** Continues from the last commit if it is intact, and otherwise starts an empty index at {@code fresh}. */
    IndexFeeder(Path path, Mappings mappings, IndexCheckpoint fresh, LongSupplier spareBytes) throws IOException {
        this.mappings = mappings;
        committed = verify(path).orElse(null);
        if (committed == null) {
            Directories.delete(path);
        }
        checkpoint = committed == null ? fresh : committed;
        // A search after each write flushes tiny segments, most of which are merged before they reach the disk.
        directory = new NRTCachingDirectory(open(path), 0.25, 1);
        writer = new IndexWriter(
                directory,
                new IndexWriterConfig(Analyzers.OF_WRITER)
                        .setCodec(new SearchCodec(mappings))
                        .setCommitOnClose(false)
                        .setMaxBufferedDocs(SearchMergePolicy.FLUSH_DOCUMENTS)
                        .setMaxFullFlushMergeWaitMillis(0)
                        .setMergePolicy(new SearchMergePolicy(mappings, () -> !checkpoint.built(), spareBytes))
                        .setMergeScheduler(new SearchMergeScheduler()));
    }

    /** The member already locks its data directory. */
    private static Directory open(Path path) throws IOException {
        return new MMapDirectory(path, NoLockFactory.INSTANCE);
    }

    private static Optional<IndexCheckpoint> verify(Path path) {
        try (Directory files = open(path);
                DirectoryReader reader = DirectoryReader.open(files)) {
            for (LeafReaderContext segment : reader.leaves()) {
                segment.reader().checkIntegrity();
            }
            return IndexCheckpoint.parse(reader.getIndexCommit().getUserData());
        } catch (IndexNotFoundException _) {
            return Optional.empty();
        } catch (IOException | RuntimeException e) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_008_500,
                    "The search index in {directory} is unreadable and will be rebuilt",
                    path,
                    e);
            return Optional.empty();
        }
    }

    IndexCheckpoint checkpoint() {
        return checkpoint;
    }

    /** Returns the position from which a restart would continue. */
    Optional<RecordLog.Position> committedPosition() {
        return Optional.ofNullable(committed).map(IndexCheckpoint::position);
    }

    /** Indexes the records of the next log entries as they are in a snapshot. */
    void applyLog(Snapshot snapshot, ReadableCollection collection) throws IOException {
        long tag = IndexFields.keyTag(collection);
        Set<Long> done = new HashSet<>();
        long bytes = 0;
        for (RecordLog.Written entry : new RecordLog(collection.ident())
                .after(snapshot.store(), checkpoint.position(), SearchMergePolicy.FLUSH_DOCUMENTS)) {
            for (long number : entry.numbers()) {
                if (done.add(number)) {
                    Optional<RawDocument> document =
                            snapshot.stored(collection).locate(number).flatMap(id -> snapshot.document(collection, id));
                    if (document.isPresent()) {
                        put(number, IndexFields.shardKey(collection, tag, document.get()), document.get());
                        bytes += document.get().size();
                    } else {
                        writer.deleteDocuments(IndexFields.number(number));
                    }
                }
            }
            checkpoint = checkpoint.at(entry.end(), snapshot);
            if (bytes >= STEP_BYTES) {
                break;
            }
        }
    }

    /** Takes a step of the build, or of storing a new shard key. Returns false if neither is needed. */
    boolean scan(Snapshot snapshot, ReadableCollection collection) throws IOException {
        long tag = IndexFields.keyTag(collection);
        if (tag != checkpoint.keyTag() && tag != 0 && checkpoint.built()) {
            checkpoint = IndexCheckpoint.startScan(collection, checkpoint.position(), true);
        }
        if (!checkpoint.isScanning()) {
            return false;
        }
        RecordSpan rest = RecordSpan.all(collection).fromPosition(HexFormat.of().parseHex(checkpoint.scanFrom()));
        try (RecordCursor records = snapshot.stored(collection).bulkScan(rest)) {
            boolean found = records.next();
            int count = 0;
            for (long bytes = 0;
                    found && count < SearchMergePolicy.FLUSH_DOCUMENTS && bytes < STEP_BYTES;
                    found = records.next()) {
                RawDocument document = records.document();
                long number = records.id().number();
                BytesRef key = IndexFields.shardKey(collection, tag, document);
                if (checkpoint.built()) {
                    writer.updateBinaryDocValue(IndexFields.number(number), IndexFields.SHARD_KEY, key);
                } else {
                    put(number, key, document);
                }
                bytes += document.size();
                count++;
            }
            checkpoint = checkpoint.afterScanning(count, found ? records.position() : new byte[0], snapshot);
        }
        return true;
    }

    private void put(long number, BytesRef shardKey, RawDocument document) throws IOException {
        if (document.size() <= LARGE_DOCUMENT_BYTES) {
            write(number, shardKey, document);
            return;
        }
        synchronized (LARGE_DOCUMENTS) {
            write(number, shardKey, document);
        }
    }

    private void write(long number, BytesRef shardKey, RawDocument document) throws IOException {
        try {
            writer.updateDocument(IndexFields.number(number), DocumentMapper.map(mappings, number, shardKey, document));
        } catch (DocumentBudget.ExceededException _) {
            writer.updateDocument(IndexFields.number(number), DocumentMapper.oversized(mappings, number, shardKey));
        }
    }

    /** Flushes, and returns a reader unless {@code previous} is still current. */
    @Nullable
    DirectoryReader refresh(@Nullable DirectoryReader previous) throws IOException {
        return previous == null ? DirectoryReader.open(writer) : DirectoryReader.openIfChanged(previous, writer);
    }

    /** Starts the merges that had to wait for the build or for disk space. */
    void merge() throws IOException {
        writer.maybeMerge();
    }

    void commit() throws IOException {
        if (!checkpoint.equals(committed) || writer.hasUncommittedChanges()) {
            writer.setLiveCommitData(checkpoint.toCommitData().entrySet());
            writer.commit();
            committed = checkpoint;
        }
    }

    /** Aborts merges and discards what is not committed. Open readers stay usable. */
    @Override
    public void close() {
        IOUtils.closeWhileHandlingException(writer, directory);
    }
}
