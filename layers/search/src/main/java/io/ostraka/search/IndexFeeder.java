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
import io.ostraka.query.search.SearchIndexSpec;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexNotFoundException;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.SegmentInfos;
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

    // The entries of a commit, beside its checkpoint.
    private static final String DEFINITION = "definition";
    private static final String DYNAMIC_FIELDS = "dynamicFields";

    private final SearchIndexSpec spec;
    private final RecordWriter records;
    private final Directory directory;
    private final SearchMergePolicy mergePolicy;
    private final IndexWriter writer;
    private volatile IndexCheckpoint checkpoint;
    private @Nullable IndexCheckpoint committed;

    /** Continues from the last commit if it is intact, and otherwise starts an empty index at {@code fresh}. */
    IndexFeeder(Path path, SearchIndexSpec spec, Mappings mappings, IndexCheckpoint fresh, LongSupplier spareBytes)
            throws IOException {
        this.spec = spec;
        Map<String, String> stored = verify(path);
        committed = IndexCheckpoint.parse(stored).orElse(null);
        if (committed == null) {
            Directories.delete(path);
        }
        checkpoint = committed == null ? fresh : committed;
        // A search after each write flushes tiny segments, most of which are merged before they reach the disk.
        directory = new NRTCachingDirectory(open(path), 0.25, 1);
        mergePolicy = new SearchMergePolicy(mappings, () -> !checkpoint.built(), spareBytes);
        writer = new IndexWriter(
                directory,
                RecordWriter.config(mappings)
                        .setMergePolicy(mergePolicy)
                        .setMergeScheduler(new SearchMergeScheduler()));
        records = new RecordWriter(
                writer, new DynamicFields(mappings, committed == null ? "" : stored.getOrDefault(DYNAMIC_FIELDS, "")));
    }

    /** The member already locks its data directory. */
    private static Directory open(Path path) throws IOException {
        return new MMapDirectory(path, NoLockFactory.INSTANCE);
    }

    /** Returns the definition of the finished index in a directory, if this version can read it. */
    static Optional<SearchIndexSpec> builtDefinition(Path path) {
        try (Directory files = open(path)) {
            Map<String, String> stored = SegmentInfos.readLatestCommit(files).getUserData();
            return IndexCheckpoint.parse(stored)
                    .filter(IndexCheckpoint::built)
                    .map(_ -> SearchIndexSpec.of(
                            RawDocument.of(Base64.getDecoder().decode(stored.get(DEFINITION)))
                                    .toBson()));
        } catch (IOException | RuntimeException _) {
            return Optional.empty(); // The directory is deleted later, like any other that no index uses.
        }
    }

    /** Returns the data of the last commit, which is empty if the index is missing or damaged. */
    private static Map<String, String> verify(Path path) {
        try (Directory files = open(path);
                DirectoryReader reader = DirectoryReader.open(files)) {
            for (LeafReaderContext segment : reader.leaves()) {
                segment.reader().checkIntegrity();
            }
            return reader.getIndexCommit().getUserData();
        } catch (IndexNotFoundException _) {
            return Map.of();
        } catch (IOException | RuntimeException e) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_008_500,
                    "The search index in {directory} is unreadable and will be rebuilt",
                    path,
                    e);
            return Map.of();
        }
    }

    DynamicFields fields() {
        return records.fields();
    }

    /** Whether the build has finished, but a restart would repeat a part of it. */
    boolean isBuildUncommitted() {
        return checkpoint.built() && (committed == null || !committed.built());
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
                        records.put(number, IndexFields.shardKey(collection, tag, document.get()), document.get());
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
        try (RecordCursor cursor = snapshot.stored(collection).bulkScan(rest)) {
            boolean found = cursor.next();
            int count = 0;
            for (long bytes = 0;
                    found && count < SearchMergePolicy.FLUSH_DOCUMENTS && bytes < STEP_BYTES;
                    found = cursor.next()) {
                RawDocument document = cursor.document();
                long number = cursor.id().number();
                BytesRef key = IndexFields.shardKey(collection, tag, document);
                if (checkpoint.built()) {
                    writer.updateBinaryDocValue(IndexFields.number(number), IndexFields.SHARD_KEY, key);
                } else {
                    records.put(number, key, document);
                }
                bytes += document.size();
                count++;
            }
            checkpoint = checkpoint.afterScanning(count, found ? cursor.position() : new byte[0], snapshot);
        }
        return true;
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

    /** Rewrites segments in the background, without their deleted documents. */
    void rewrite(Set<String> segments) throws IOException {
        mergePolicy.rewrite(segments);
        writer.maybeMerge();
    }

    void commit() throws IOException {
        if (!checkpoint.equals(committed) || writer.hasUncommittedChanges()) {
            Map<String, String> data = new HashMap<>(checkpoint.toCommitData());
            data.put(
                    DEFINITION,
                    Base64.getEncoder()
                            .encodeToString(RawDocument.of(spec.toBson()).toByteArray()));
            data.put(DYNAMIC_FIELDS, fields().toStored());
            writer.setLiveCommitData(data.entrySet());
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
