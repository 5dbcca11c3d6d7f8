package io.ostraka.backup.capture;

import com.mongodb.MongoException;
import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.archive.ArchivedObjectException;
import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.Manifest;
import io.ostraka.backup.archive.Parallel;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.archive.StoredFile;
import io.ostraka.command.spec.BackupSpecs;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.Durable;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Takes checkpoints and copies the files of which the archive has no intact copy. Thread-safe. */
@NullMarked
final class CheckpointCopier {
    private static final int MAX_ATTEMPTS = 5;
    /** Per replica set. One file is synced and verified while the others are downloaded. */
    private static final int CONCURRENT_FILES = 3;

    private static final Pattern STORED_NAME = Pattern.compile(
            Archive.FILES + "/(\\p{XDigit}{8}(?:-\\p{XDigit}{4}){4}\\p{XDigit}{8})\\.(\\p{XDigit}{1,8})");

    private record Existing(long crc, long storedSize) {}

    private final CheckpointSources sources;
    private final Archive archive;
    private final Reporter reporter;
    private final UUID lease;
    private final boolean networkOnly;
    private final Map<UUID, Existing> existing = new ConcurrentHashMap<>();
    private final AtomicLong downloaded = new AtomicLong();
    private final long startedMillis = Clock.SYSTEM.wallMillis();

    CheckpointCopier(CheckpointSources sources, Archive archive, Reporter reporter, UUID lease, boolean networkOnly)
            throws IOException {
        this.networkOnly = networkOnly;
        this.sources = sources;
        this.archive = archive;
        this.reporter = reporter;
        this.lease = lease;
        Set<String> archived = archive.store().archivedObjects(Archive.FILES + "/");
        if (!archived.isEmpty()) {
            reporter.warn(archive + " has " + archived.size()
                    + " files in an archive storage class. Those that this backup needs are copied again."
                    + " Remove the lifecycle rule, because it will archive them again.");
        }
        archive.files().forEach((name, size) -> {
            Matcher parts = STORED_NAME.matcher(name);
            if (parts.matches() && !archived.contains(name)) {
                existing.put(UUID.fromString(parts.group(1)), new Existing(Long.parseLong(parts.group(2), 16), size));
            }
        });
    }

    long downloadedBytes() {
        return downloaded.get();
    }

    /** Copies a checkpoint of one replica set, from a secondary if possible. It starts again if the member fails. */
    Manifest.Checkpoint copy(String shard) throws IOException {
        for (String host : sources.secondaries(shard)) {
            try (CheckpointSources.Source source = sources.secondary(shard, host)) {
                Manifest.Checkpoint checkpoint = copyFrom(source);
                reporter.result("Read a checkpoint from " + source.name());
                return checkpoint;
            } catch (MongoException | BackupException e) {
                if (Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                reporter.warn("Skipping the secondary " + host + ": "
                        + (e instanceof MongoException error ? BackupJob.describe(error) : e.getMessage()));
            }
        }
        for (int attempt = 1; ; attempt++) {
            try {
                return copyFrom(sources.primary(shard));
            } catch (MongoException e) {
                if (attempt == MAX_ATTEMPTS || !Deployment.is(e, ErrorCode.NO_SUCH_KEY)) {
                    throw e;
                }
                reporter.warn("A primary has changed or restarted. Taking a new checkpoint.");
            }
        }
    }

    private Manifest.Checkpoint copyFrom(CheckpointSources.Source source) throws IOException {
        BsonDocument reply = source.run(Deployment.command(BackupSpecs.CHECKPOINT, lease));
        List<CheckpointFile> listed = reply.getArray("files").stream()
                .map(BsonValue::asDocument)
                .map(file -> new CheckpointFile(
                        source,
                        lease,
                        file.getString("name").getValue(),
                        file.getBinary("id").asUuid(),
                        file.getNumber("size").longValue(),
                        networkOnly
                                ? ""
                                : file.getString("path", new BsonString("")).getValue()))
                .toList();
        long bytes = listed.stream().mapToLong(CheckpointFile::size).sum();
        reporter.expect(bytes);
        Queue<StoredFile> files = new ConcurrentLinkedQueue<>();
        Parallel.forEach(listed, CONCURRENT_FILES, file -> files.add(store(file)));
        var _ = source.run(Deployment.command(BackupSpecs.CHECKPOINT, lease).append("release", BsonBoolean.TRUE));
        Optional<Path> directory = archive.store().plainDirectory();
        if (directory.isPresent()) {
            Durable.sync(directory.get().resolve(Archive.FILES));
        }
        return new Manifest.Checkpoint(reply.getTimestamp("time"), List.copyOf(files), erasedBefore(reply));
    }

    /** A checkpoint can be much later than the start of the archived log, which no erasure reaches. */
    private Optional<Instant> erasedBefore(BsonDocument reply) {
        return reply.get("erasedBefore") instanceof BsonDateTime time
                ? Optional.of(Instant.ofEpochMilli(Math.min(time.getValue(), startedMillis)))
                : Optional.empty();
    }

    private StoredFile store(CheckpointFile file) throws IOException {
        long storedSize = archive.store().storedSize(file.size());
        Existing known = existing.get(file.id());
        if (known != null) {
            StoredFile stored = file.stored(known.crc());
            Optional<String> defect = known.storedSize() == storedSize ? defect(stored) : Optional.of("damaged");
            if (defect.isEmpty()) {
                reporter.advance(file.size());
                return stored;
            }
            reporter.warn(
                    "Replacing the " + defect.get() + " file " + archive.store().locate(stored.storedName()));
        }
        Optional<Path> directory = archive.store().plainDirectory();
        StoredFile stored = directory.isPresent() ? download(file, directory.get()) : stream(file);
        existing.put(file.id(), new Existing(stored.crc(), storedSize));
        return stored;
    }

    /** Listings do not show the archive tiers of S3 Intelligent-Tiering, so only a read finds them. */
    private Optional<String> defect(StoredFile file) {
        try {
            archive.copy(file, OutputStream.nullOutputStream());
            return Optional.empty();
        } catch (BackupException e) {
            return Optional.of(e.getCause() instanceof ArchivedObjectException ? "archived" : "damaged");
        }
    }

    private StoredFile download(CheckpointFile file, Path directory) throws IOException {
        Manifest.checkFileName(file.name());
        // The copy keeps the extension, which identifies its format.
        Path partial = Files.createTempFile(directory.resolve(Archive.FILES), "partial", "-" + file.name());
        try {
            StoredFile stored;
            try (OutputStream out = Files.newOutputStream(partial)) {
                stored = file.stored(file.copyTo(out, this::advance));
            }
            file.verifyCopy(partial);
            Durable.sync(partial);
            Files.move(partial, directory.resolve(stored.storedName()), StandardCopyOption.ATOMIC_MOVE);
            return stored;
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    /** Stores a file without a local copy. */
    private StoredFile stream(CheckpointFile file) throws IOException {
        StoredFile stored = file.stored(file.verifyOnServer());
        archive.store().write(stored.storedName(), file.size(), out -> {
            if (file.copyTo(out, this::advance) != stored.crc()) {
                throw new BackupException("The file " + file.name() + " changed while it was read from "
                        + file.source().name() + ". Check that member's disk.");
            }
        });
        return stored;
    }

    private void advance(long bytes) {
        downloaded.addAndGet(bytes);
        reporter.advance(bytes);
    }
}
