package io.ostraka.backup.capture;

import com.mongodb.MongoException;
import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.Manifest;
import io.ostraka.backup.archive.Parallel;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.archive.SpotCheck;
import io.ostraka.backup.archive.StoredFile;
import io.ostraka.command.spec.BackupSpecs;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.storage.files.TableFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Takes checkpoints and downloads the files that the archive lacks. Thread-safe. */
@NullMarked
final class CheckpointCopier {
    private static final int MAX_ATTEMPTS = 5;
    private static final int WRITE_BYTES = 128 << 10;
    /** Per replica set. One file is synced and verified while the others are downloaded. */
    private static final int CONCURRENT_FILES = 3;

    private final Deployment deployment;
    private final Archive archive;
    private final Reporter reporter;
    private final UUID lease;
    private final boolean networkOnly;
    private final Map<UUID, Path> existing = new ConcurrentHashMap<>();
    private final AtomicLong downloaded = new AtomicLong();

    CheckpointCopier(Deployment deployment, Archive archive, Reporter reporter, UUID lease, boolean networkOnly)
            throws IOException {
        this.networkOnly = networkOnly;
        this.deployment = deployment;
        this.archive = archive;
        this.reporter = reporter;
        this.lease = lease;
        for (Path file : Directories.list(
                archive.files(), "\\p{XDigit}{8}(-\\p{XDigit}{4}){4}\\p{XDigit}{8}\\.\\p{XDigit}{1,8}")) {
            existing.put(UUID.fromString(String.valueOf(file.getFileName()).split("\\.", -1)[0]), file);
        }
    }

    long downloadedBytes() {
        return downloaded.get();
    }

    /** Copies a checkpoint of one replica set. After a failover it starts again on the new primary. */
    Manifest.Checkpoint copy(String shard) throws IOException {
        for (int attempt = 1; ; attempt++) {
            BsonDocument reply = deployment.run(shard, Deployment.command(BackupSpecs.CHECKPOINT, lease));
            List<BsonDocument> listed =
                    reply.getArray("files").stream().map(BsonValue::asDocument).toList();
            long bytes = listed.stream()
                    .mapToLong(file -> file.getNumber("size").longValue())
                    .sum();
            reporter.expect(bytes);
            SpotCheck check = new SpotCheck(bytes, lease);
            Queue<StoredFile> files = new ConcurrentLinkedQueue<>();
            try {
                Parallel.forEach(
                        listed,
                        CONCURRENT_FILES,
                        file -> files.add(store(
                                shard,
                                file.getString("name").getValue(),
                                file.getString("path", new BsonString("")).getValue(),
                                file.getBinary("id").asUuid(),
                                file.getNumber("size").longValue(),
                                check)));
            } catch (MongoException e) {
                if (attempt == MAX_ATTEMPTS || !Deployment.is(e, ErrorCode.NO_SUCH_KEY)) {
                    throw e;
                }
                reporter.warn("A primary has changed or restarted. Taking a new checkpoint.");
                continue;
            }
            var _ = deployment.run(
                    shard, Deployment.command(BackupSpecs.CHECKPOINT, lease).append("release", BsonBoolean.TRUE));
            Durable.sync(archive.files());
            return new Manifest.Checkpoint(reply.getTimestamp("time"), List.copyOf(files));
        }
    }

    private StoredFile store(String shard, String name, String serverPath, UUID id, long size, SpotCheck check)
            throws IOException {
        Path known = existing.get(id);
        if (known != null) {
            long crc = Long.parseLong(String.valueOf(known.getFileName()).split("\\.", -1)[1], 16);
            StoredFile file = new StoredFile(name, id, size, crc);
            if (Files.size(known) == size && (!check.includes(file) || StoredFile.checksum(known) == crc)) {
                reporter.advance(size);
                return file;
            }
            reporter.warn("Replacing the damaged file " + known);
        }
        Path partial = Files.createTempFile(archive.files(), "download", ".partial");
        try {
            OptionalLong local = networkOnly ? OptionalLong.empty() : copyLocally(serverPath, id, size, partial);
            StoredFile file = new StoredFile(
                    name, id, size, local.isPresent() ? local.getAsLong() : download(shard, id, size, partial));
            if (TableFiles.isTable(name)) {
                verifyTable(partial, shard, name);
            }
            Durable.sync(partial);
            existing.put(id, Files.move(partial, archive.path(file), StandardCopyOption.ATOMIC_MOVE));
            return file;
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    /** Copies a table file and returns its checksum, if this host has the file with that ID at that path. */
    private OptionalLong copyLocally(String serverPath, UUID id, long size, Path target) {
        try {
            Path source = Path.of(serverPath);
            // A path such as //host/share would make Windows contact that host.
            if (!serverPath.matches("/\\w.*")
                    || !TableFiles.isTable(serverPath)
                    || !Files.isRegularFile(source)
                    || Files.size(source) != size
                    || !TableFiles.identity(source).equals(id)) {
                return OptionalLong.empty();
            }
            try (FileChannel out = FileChannel.open(target, StandardOpenOption.WRITE)) {
                long crc = StoredFile.copy(source, out);
                downloaded.addAndGet(size);
                reporter.advance(size);
                return OptionalLong.of(crc);
            }
        } catch (IOException | InvalidPathException e) {
            return OptionalLong.empty(); // The download reports any lasting error.
        }
    }

    /** Returns the checksum. */
    private long download(String shard, UUID id, long size, Path target) throws IOException {
        CRC32C crc = new CRC32C();
        try (OutputStream out = Files.newOutputStream(target)) {
            long offset = 0;
            while (offset < size) {
                byte[] data = deployment.read(
                        shard,
                        Deployment.command(BackupSpecs.READ_FILE, lease)
                                .append("file", new BsonBinary(id))
                                .append("offset", new BsonInt64(offset)));
                for (int at = 0; at < data.length; at += WRITE_BYTES) {
                    int length = Math.min(WRITE_BYTES, data.length - at);
                    out.write(data, at, length);
                    crc.update(data, at, length);
                }
                offset += data.length;
                downloaded.addAndGet(data.length);
                reporter.advance(data.length);
            }
        }

        return crc.getValue();
    }

    private static void verifyTable(Path copy, String shard, String name) {
        try {
            TableFiles.verify(copy);
        } catch (IOException e) {
            throw new BackupException(
                    "The file " + name + " is damaged on the primary" + (shard.isEmpty() ? "" : " of " + shard)
                            + ". Step it down and resync it. Details: " + e.getMessage(),
                    e);
        }
    }
}
