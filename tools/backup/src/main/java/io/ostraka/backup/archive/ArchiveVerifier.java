package io.ostraka.backup.archive;

import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
        List<String> backups = archive.requireBackups();
        int failed = 0;
        for (String backup : backups) {
            try {
                Manifest manifest = archive.manifest(backup);
                verify(manifest);
                reporter.result(manifest + " and is intact"
                        + manifest.erasedBefore()
                                .map(time -> "; erasedBefore is " + time)
                                .orElse(""));
            } catch (BackupException e) {
                failed++;
                reporter.warn(String.valueOf(e.getMessage()));
            }
        }
        if (failed > 0) {
            throw new BackupException(failed + " of " + backups.size() + " backups failed verification");
        }
    }

    /** Checks a whole backup, up to the log positions in the manifest. Its logs may grow meanwhile. */
    public void verify(Manifest manifest) throws IOException {
        verify(manifest, manifest.parts(), manifest.range().last(), _ -> true);
    }

    /** Checks the sizes of all files, the contents of the chosen ones, and the logs up to {@code time}. */
    public void verify(Manifest manifest, List<Manifest.Part> parts, BsonTimestamp time, Predicate<StoredFile> chosen)
            throws IOException {
        Map<String, Long> sizes = archive.files();
        List<StoredFile> files = parts.stream()
                .flatMap(part -> part.checkpoint().files().stream())
                .filter(file -> !intact.contains(file))
                .filter(file -> chosen.test(file)
                        || sizes.getOrDefault(file.storedName(), -1L)
                                != archive.store().storedSize(file.size()))
                .toList();
        reporter.begin(
                "Verifying backup " + manifest.directory(),
                files.stream().mapToLong(StoredFile::size).sum()
                        + parts.stream().mapToLong(part -> part.log().bytes()).sum());
        Parallel.forEach(files, this::verifyFile);
        boolean whole = time.equals(manifest.range().last());
        Parallel.forEach(parts, part -> {
            RedoFile redo = manifest.redo(part);
            BsonTimestamp last = redo.scan(part.log().bytes(), record -> {
                if (Thread.currentThread().isInterrupted()) {
                    throw new BackupException("Verifying " + redo + " was interrupted");
                }
                reporter.advance(record.size());
                return whole || Long.compareUnsigned(record.time(), time.getValue()) <= 0;
            });
            if (whole ? !last.equals(part.log().time()) : last.compareTo(time) < 0) {
                throw new BackupException(redo + " is damaged: it does not end at the recorded time");
            }
        });
    }

    private void verifyFile(StoredFile file) {
        archive.copy(file, OutputStream.nullOutputStream());
        intact.add(file);
        reporter.advance(file.size());
    }
}
