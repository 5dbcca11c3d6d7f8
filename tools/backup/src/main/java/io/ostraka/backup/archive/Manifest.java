package io.ostraka.backup.archive;

import io.ostraka.core.file.CheckedFile;
import io.ostraka.core.format.DataFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BSONException;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.bson.json.JsonParseException;
import org.jspecify.annotations.NullMarked;

/**
 * The description of one finished backup.
 *
 * @param lease the backup's ID on the servers
 * @param identity identifies the deployment; a restored one gets a new identity
 * @param parts one for each replica set, the config servers first
 * @param tlsMode the deployment's {@code --tlsMode} when the backup started; 0.8.0 did not record it
 */
@NullMarked
public record Manifest(
        ObjectStore store, String directory, UUID lease, UUID identity, List<Part> parts, Optional<String> tlsMode) {
    /** The shard name of a replica set that is not in a sharded cluster. */
    public static final String UNSHARDED = "";

    static final String FILE = "/manifest";
    private static final String POSITIONS = "/positions";
    private static final int FORMAT = 1;

    /** One replica set's share of a backup. */
    public record Part(String shard, String replicaSet, Checkpoint checkpoint, Log log) {}

    /**
     * The files of a store that contains nothing later than {@code time}.
     *
     * @param erasedBefore whatever was deleted before this time is in neither these files nor their log
     */
    public record Checkpoint(BsonTimestamp time, List<StoredFile> files, Optional<Instant> erasedBefore) {}

    /**
     * The valid prefix of a redo file: its offsets on the servers, and the time of its last record.
     *
     * @param signedAfter see {@link TimeScale}
     */
    public record Log(long start, long end, BsonTimestamp time, Optional<BsonTimestamp> signedAfter) {
        public long bytes() {
            return end - start;
        }

        private BsonDocument toBson() {
            BsonDocument stored = new BsonDocument("start", new BsonInt64(start))
                    .append("end", new BsonInt64(end))
                    .append("time", time);
            signedAfter.ifPresent(change -> stored.append("signedAfter", change));
            return stored;
        }
    }

    /** Rejects a name that would lead out of its directory. */
    public static void checkFileName(String name) {
        if (!name.matches("[^/\\\\:\\x00]+") || name.matches("\\.+")) {
            throw new BackupException("'" + name + "' cannot be used as a file name");
        }
    }

    public boolean isSharded() {
        return !parts.getFirst().shard().equals(UNSHARDED);
    }

    /** The times that every replica set can be restored to. */
    public TimeRange range() {
        return new TimeRange(
                Collections.max(
                        parts.stream().map(part -> part.checkpoint().time()).toList()),
                Collections.min(parts.stream().map(part -> part.log().time()).toList()));
    }

    /** Returns the time before which no deleted data is left in this backup, if every replica set has reported one. */
    public Optional<Instant> erasedBefore() {
        List<Instant> times = parts.stream()
                .flatMap(part -> part.checkpoint().erasedBefore().stream())
                .toList();
        return times.size() < parts.size() ? Optional.empty() : Optional.of(Collections.min(times));
    }

    public TimeScale scale() {
        return new TimeScale(parts.stream()
                .flatMap(part -> part.log().signedAfter().stream())
                .min(Comparator.naturalOrder()));
    }

    public List<StoredFile> files() {
        return parts.stream()
                .flatMap(part -> part.checkpoint().files().stream())
                .toList();
    }

    public RedoFile redo(Part part) {
        return RedoFile.of(store, directory, parts.indexOf(part));
    }

    /** Makes the backup restorable up to its log positions. */
    public void writePositions() throws IOException {
        BsonArray logs =
                new BsonArray(parts.stream().map(Part::log).map(Log::toBson).toList());
        replace(POSITIONS, new BsonDocument(lease.toString(), logs).toJson());
    }

    /**
     * Finishes the backup. The files that it names must have been stored.
     *
     * @param serverFormat the newest data format that a replica set has reported
     */
    public void write(int serverFormat) throws IOException {
        writePositions();
        BsonArray sets = new BsonArray();
        for (Part part : parts) {
            Checkpoint checkpoint = part.checkpoint();
            BsonDocument set = new BsonDocument("shard", new BsonString(part.shard()))
                    .append("replicaSet", new BsonString(part.replicaSet()))
                    .append("time", checkpoint.time())
                    .append(
                            "files",
                            new BsonArray(checkpoint.files().stream()
                                    .map(StoredFile::toBson)
                                    .toList()));
            checkpoint
                    .erasedBefore()
                    .ifPresent(time -> set.append("erasedBefore", new BsonDateTime(time.toEpochMilli())));
            sets.add(set);
        }
        BsonDocument stored = new BsonDocument("format", new BsonInt32(FORMAT))
                .append("dataFormat", new BsonInt32(serverFormat))
                .append("lease", new BsonString(lease.toString()))
                .append("identity", new BsonString(identity.toString()))
                .append("replicaSets", sets);
        tlsMode.ifPresent(mode -> stored.append("tlsMode", new BsonString(mode)));
        replace(FILE, stored.toJson());
    }

    private void replace(String file, String text) throws IOException {
        store.writeAll(directory + file, CheckedFile.encode(text).getBytes(StandardCharsets.UTF_8));
    }

    static Manifest read(ObjectStore store, String directory) {
        try {
            if (!store.exists(directory + FILE)) {
                throw new BackupException("Backup " + directory + " is unfinished: " + store.locate(directory + FILE)
                        + " is missing. The backup was interrupted or is still running.");
            }
            BsonDocument stored = document(store, directory + FILE);
            if (stored.getInt32("format").getValue() != FORMAT
                    || stored.getInt32("dataFormat").getValue() > DataFormat.LATEST) {
                throw new BackupException(
                        "Backup " + store.locate(directory) + " was written by a newer release. Use that release.");
            }
            String lease = stored.getString("lease").getValue();
            BsonArray logs = document(store, directory + POSITIONS).getArray(lease);
            List<Part> parts = new ArrayList<>();
            for (BsonValue value : stored.getArray("replicaSets")) {
                BsonDocument set = value.asDocument();
                BsonDocument log = logs.get(parts.size()).asDocument();
                parts.add(new Part(
                        set.getString("shard").getValue(),
                        set.getString("replicaSet").getValue(),
                        new Checkpoint(
                                set.getTimestamp("time"),
                                set.getArray("files").stream()
                                        .map(StoredFile::parse)
                                        .toList(),
                                Optional.ofNullable(set.getDateTime("erasedBefore", null))
                                        .map(time -> Instant.ofEpochMilli(time.getValue()))),
                        new Log(
                                log.getNumber("start").longValue(),
                                log.getNumber("end").longValue(),
                                log.getTimestamp("time"),
                                Optional.ofNullable(log.getTimestamp("signedAfter", null)))));
            }
            return new Manifest(
                    store,
                    directory,
                    UUID.fromString(lease),
                    UUID.fromString(stored.getString("identity").getValue()),
                    List.copyOf(parts),
                    Optional.ofNullable(stored.getString("tlsMode", null)).map(BsonString::getValue));
        } catch (IOException | BSONException | JsonParseException e) {
            throw new BackupException("Backup " + store.locate(directory) + " is damaged: " + e, e);
        }
    }

    private static BsonDocument document(ObjectStore store, String name) {
        try {
            return BsonDocument.parse(CheckedFile.decode(new String(store.readAll(name), StandardCharsets.UTF_8))
                    .orElseThrow(() -> new IOException("checksum mismatch")));
        } catch (IOException e) {
            throw BackupException.damaged(store.locate(name), e);
        }
    }

    @Override
    public String toString() {
        return "Backup " + directory + " covers " + scale().describe(range().first()) + " to "
                + scale().describe(range().last());
    }
}
