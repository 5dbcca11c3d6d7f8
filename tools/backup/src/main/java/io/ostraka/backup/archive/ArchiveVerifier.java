package io.ostraka.backup.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Checks every byte that a restore would read. A file that several backups share is read once. */
@NullMarked
public final class ArchiveVerifier {
    private final Archive archive;
    private final Reporter reporter;
    private final Set<StoredFile> intact = ConcurrentHashMap.newKeySet();

    public ArchiveVerifier(Archive archive, Reporter reporter) {
        this.archive = archive;
        this.reporter = reporter;
    }

    /** Reports on every backup, and throws if any is unusable. */
    public void verifyAll() throws IOException {
        List<Path> backups = archive.requireBackups();
        int failed = 0;
        for (Path backup : backups) {
            try {
                Manifest manifest = Manifest.read(backup);
                verify(manifest, manifest.parts(), manifest.range().last());
                reporter.result(manifest + " and is intact");
            } catch (BackupException e) {
                failed++;
                reporter.warn(String.valueOf(e.getMessage()));
            }
        }
        if (failed > 0) {
            throw new BackupException(failed + " of " + backups.size() + " backups failed verification");
        }
    }

    /** Checks what a restore to {@code time} needs, so that later damage does not prevent an earlier restore. */
    public void verify(Manifest manifest, List<Manifest.Part> parts, BsonTimestamp time) {
        verify(manifest, parts, time, _ -> true);
    }

    /** Checks a backup's logs, the sizes of its files, and the contents of some. */
    public void spotCheck(Manifest manifest, UUID seed) {
        SpotCheck check = new SpotCheck(
                manifest.files().stream().mapToLong(StoredFile::size).sum(), seed);
        verify(
                manifest,
                manifest.parts(),
                manifest.range().last(),
                file -> check.includes(file) || archive.path(file).toFile().length() != file.size());
    }

    private void verify(
            Manifest manifest, List<Manifest.Part> parts, BsonTimestamp time, Predicate<StoredFile> chosen) {
        List<StoredFile> files = parts.stream()
                .flatMap(part -> part.checkpoint().files().stream())
                .filter(file -> !intact.contains(file) && chosen.test(file))
                .toList();
        reporter.begin(
                "Verifying backup " + manifest.directory().getFileName(),
                files.stream().mapToLong(StoredFile::size).sum()
                        + parts.stream().mapToLong(part -> part.log().bytes()).sum());
        Parallel.forEach(files, this::verifyFile);
        boolean whole = time.equals(manifest.range().last());
        Parallel.forEach(parts, part -> {
            RedoFile redo = manifest.redo(part);
            BsonTimestamp last = redo.scan(0, part.log().bytes(), RedoFile.START, record -> {
                reporter.advance(record.size());
                return whole || Long.compareUnsigned(record.time(), time.getValue()) <= 0;
            });
            if (whole ? !last.equals(part.log().time()) : last.compareTo(time) < 0) {
                throw new BackupException(redo.path() + " is damaged: it does not end at the recorded time");
            }
        });
    }

    private void verifyFile(StoredFile file) throws IOException {
        Path path = archive.path(file);
        if (!Files.exists(path)) {
            throw new BackupException("The backup is damaged: " + path + " is missing");
        }
        if (Files.size(path) != file.size() || StoredFile.checksum(path) != file.crc()) {
            throw new BackupException(
                    path + " is damaged: checksum mismatch. Delete it, so that later backups do not reuse it");
        }
        intact.add(file);
        reporter.advance(file.size());
    }
}
