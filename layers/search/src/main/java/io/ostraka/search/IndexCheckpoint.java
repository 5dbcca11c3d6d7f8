package io.ostraka.search;

import io.ostraka.node.apply.RecordLog;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.layout.RecordSpan;
import io.ostraka.node.view.Snapshot;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * What an index holds. It is stored with each Lucene commit.
 *
 * @param position every record is indexed as of this position or later, or is still to be scanned
 * @param readTime the cluster time of the latest snapshot that was read
 * @param scanFrom the storage key at which the scan continues, in hexadecimal; empty when it has finished
 * @param scanned the documents that the scan has read
 * @param built whether a scan has finished. A later scan only stores new shard keys.
 * @param keyTag identifies the shard key that the scan stores
 */
@NullMarked
record IndexCheckpoint(
        RecordLog.Position position, long readTime, String scanFrom, long scanned, boolean built, long keyTag) {
    static IndexCheckpoint startScan(ReadableCollection collection, RecordLog.Position position, boolean built) {
        return new IndexCheckpoint(
                position,
                position.time(),
                HexFormat.of().formatHex(RecordSpan.all(collection).start()),
                0,
                built,
                IndexFields.keyTag(collection));
    }

    /** Returns empty for the commit of another version. */
    static Optional<IndexCheckpoint> parse(Map<String, String> stored) {
        return Optional.ofNullable(stored.get(IndexFields.VERSION))
                .map(text -> text.split(",", -1))
                .map(parts -> new IndexCheckpoint(
                        new RecordLog.Position(Long.parseLong(parts[0]), Long.parseLong(parts[1])),
                        Long.parseLong(parts[6]),
                        parts[2],
                        Long.parseLong(parts[3]),
                        Boolean.parseBoolean(parts[4]),
                        Long.parseLong(parts[5])));
    }

    Map<String, String> toCommitData() {
        return Map.of(
                IndexFields.VERSION,
                position.count() + "," + position.time() + "," + scanFrom + "," + scanned + "," + built + "," + keyTag
                        + "," + readTime);
    }

    IndexCheckpoint at(RecordLog.Position next, Snapshot read) {
        return new IndexCheckpoint(next, read.time(), scanFrom, scanned, built, keyTag);
    }

    IndexCheckpoint afterScanning(int documents, byte[] nextKey, Snapshot read) {
        return new IndexCheckpoint(
                position,
                read.time(),
                HexFormat.of().formatHex(nextKey),
                scanned + documents,
                built || nextKey.length == 0,
                keyTag);
    }

    boolean isAheadOf(Snapshot snapshot) {
        return Long.compareUnsigned(readTime, snapshot.time()) > 0;
    }

    boolean isScanning() {
        return !scanFrom.isEmpty();
    }
}
