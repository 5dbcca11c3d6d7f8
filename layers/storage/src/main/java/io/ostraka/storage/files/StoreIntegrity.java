package io.ostraka.storage.files;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.core.log.LogEvent;
import io.ostraka.storage.files.JournalScanner.State;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects damage that RocksDB would accept as an older or empty store. Runs before RocksDB opens the directory, because
 * opening it deletes the files that the surviving metadata does not mention.
 */
@NullMarked
public final class StoreIntegrity {
    private static final Logger LOG = LoggerFactory.getLogger(StoreIntegrity.class);

    /** The manifest's name and synced length. It is made durable before any part of the journal is discarded. */
    private static final String MANIFEST_LENGTH = "ostraka.manifest";

    /** Holds the error of a failure that damage caused, until the table files have been verified. */
    private static final String FAILED = "ostraka.failed";

    private static final String CURRENT_TEXT = "MANIFEST-\\d+\n";
    private static final String RECORD_TEXT = "MANIFEST-\\d{1,18} \\d{1,18} (open|closed)";
    private static final String TABLES = "\\d+\\.sst";

    private StoreIntegrity() {}

    /** Throws an exception that names the first damaged or missing file. Changes nothing. */
    public static void check(Path directory) throws IOException {
        var _ = inspect(directory);
    }

    /** {@linkplain #check Checks} a store that is about to open, and removes a torn tail from its manifest. */
    public static void recover(Path directory) throws IOException {
        Optional<TornManifest> torn = inspect(directory);
        if (torn.isPresent()) {
            torn.get().truncate();
        }
    }

    private static Optional<TornManifest> inspect(Path directory) throws IOException {
        List<Path> journals = Directories.list(directory, "\\d+\\.log");
        if (!Files.exists(directory.resolve("CURRENT"))
                && journals.isEmpty()
                && Directories.list(directory, TABLES).isEmpty()) {
            return Optional.empty();
        }
        Path manifest = manifest(directory);
        String[] recorded = text(directory.resolve(MANIFEST_LENGTH)).split(" ", -1);
        boolean known = recorded.length == 3
                && recorded[0].equals(String.valueOf(manifest.getFileName()))
                && recorded[1].matches("\\d{1,18}");
        if (recorded.length == 3
                && manifestNumber(recorded[0]) > manifestNumber(String.valueOf(manifest.getFileName()))) {
            throw damaged(directory.resolve("CURRENT"), "is outdated: " + MANIFEST_LENGTH + " names " + recorded[0]);
        }
        if (known && Files.size(manifest) < Long.parseLong(recorded[1])) {
            throw damaged(manifest, "is shorter than recorded in " + MANIFEST_LENGTH);
        }
        JournalScanner.Result scan = JournalScanner.scan(manifest, known ? Long.parseLong(recorded[1]) : 0);
        boolean closed = known && recorded[2].equals("closed");
        // Without a record, nothing shows that the logs still hold what the end of the manifest described.
        boolean mayBeTorn = !closed && String.join(" ", recorded).matches(RECORD_TEXT);
        boolean corrupt = switch (scan.state()) {
            case INTACT -> false;
            case TORN_TAIL -> closed;
            case HOLE -> !mayBeTorn;
            case CORRUPT -> true;
        };
        if (corrupt) {
            throw damaged(manifest, "is corrupt");
        }
        if (known && recorded[2].equals("open") && journals.isEmpty()) {
            throw damaged(directory, "has lost its journal (*.log)");
        }
        checkJournals(journals);
        return mayBeTorn && scan.state() != State.INTACT
                ? Optional.of(new TornManifest(directory, manifest, scan.validBytes()))
                : Optional.empty();
    }

    /** Throws if a new checkpoint has copied a damaged manifest, which RocksDB could open as an older store. */
    public static void checkCopiedManifest(Path checkpoint) throws IOException {
        Path manifest = manifest(checkpoint);
        if (!isIntact(manifest, Files.size(manifest))) {
            throw damaged(manifest, "is a copy of the store's manifest, which is corrupt");
        }
    }

    /** Throws if {@code CURRENT} or the manifest of an open store is damaged. */
    public static void checkOpen(Path file, long syncedManifestBytes) throws IOException {
        if (Files.notExists(file)
                || !(file.endsWith("CURRENT")
                        ? text(file).matches(CURRENT_TEXT)
                        : isIntact(file, syncedManifestBytes))) {
            throw new IOException(
                    "the file is missing or corrupt, so the store will not open again. If this is the only member, export its data before stopping it");
        }
    }

    private static boolean isIntact(Path manifest, long bytes) throws IOException {
        return Files.size(manifest) >= bytes
                && JournalScanner.scan(manifest, bytes, bytes).state() == State.INTACT;
    }

    static long manifestNumber(String name) {
        return name.matches("MANIFEST-\\d{1,18}") ? Long.parseLong(name.substring("MANIFEST-".length())) : 0;
    }

    private static void checkJournals(List<Path> journals) throws IOException {
        List<Path> written = journals.stream()
                .filter(file -> file.toFile().length() > 0)
                .sorted(Comparator.comparingInt(file -> file.toString().length()))
                .toList();
        for (Path journal : written) {
            State state = JournalScanner.scan(journal).state();
            if (state == State.TORN_TAIL && journal.equals(written.getLast())) {
                LogEvent.log(
                        LOG.atWarn(),
                        20_000_067,
                        "Journal {journal} ends with invalid data. If the file was damaged rather than torn by a crash, any number of writes at its end may be lost",
                        journal);
            } else if (state != State.INTACT) {
                throw damaged(journal, "is corrupt, and starting would discard acknowledged writes");
            }
        }
    }

    private static Path manifest(Path directory) throws IOException {
        Path current = directory.resolve("CURRENT");
        String name = text(current);
        if (!name.matches(CURRENT_TEXT)) {
            throw damaged(current, "is missing or corrupt");
        }
        Path manifest = directory.resolve(name.strip());
        if (!Files.exists(manifest)) {
            throw damaged(current, "refers to the missing file " + manifest);
        }
        return manifest;
    }

    /** Durably records how much of an open store's manifest is synced. */
    public static void recordOpen(Path directory, RocksDB store) throws IOException, RocksDBException {
        if (isRecorded(directory)) {
            return;
        }
        RocksDB.LiveFiles live = store.getLiveFiles(false);
        String manifest = live.files.stream()
                .filter(name -> name.startsWith("/MANIFEST-"))
                .findFirst()
                .orElseThrow();
        String line = manifest.substring(1) + " " + live.manifestFileSize + " open";
        if (!line.equals(text(directory.resolve(MANIFEST_LENGTH)))) {
            Durable.replace(directory.resolve(MANIFEST_LENGTH), line);
        }
    }

    /** Avoids asking RocksDB, which lists all tables under its mutex. The manifest can roll over to a new file at any time. */
    private static boolean isRecorded(Path directory) throws IOException {
        String current = text(directory.resolve("CURRENT"));
        String name = current.strip();
        return current.matches(CURRENT_TEXT)
                && text(directory.resolve(MANIFEST_LENGTH))
                        .equals(name + " " + directory.resolve(name).toFile().length() + " open");
    }

    /** Records the manifest of a closed store or a checkpoint. */
    public static void recordClosed(Path directory) {
        try {
            Path manifest = manifest(directory);
            Durable.replace(
                    directory.resolve(MANIFEST_LENGTH),
                    manifest.getFileName() + " " + Files.size(manifest) + " closed");
        } catch (IOException e) {
            LogEvent.log(LOG.atWarn(), 20_000_066, "Cannot record the manifest length in {directory}", directory, e);
        }
    }

    /** Makes the next start verify the tables that an error names, or all tables if it names none. */
    public static void recordDamage(Path directory, String error) {
        try {
            Files.writeString(directory.resolve(FAILED), error);
        } catch (IOException e) {
            LogEvent.log(LOG.atWarn(), 20_000_065, "Cannot record the storage failure in {directory}", directory, e);
        }
    }

    /**
     * Verifies every block of a store of at most {@code limitBytes}; 0 verifies nothing. A larger store is left to the scrubber,
     * except after {@link #recordDamage}.
     */
    public static void verifyTables(Path directory, RocksDB store, long limitBytes)
            throws IOException, RocksDBException {
        if (limitBytes <= 0) {
            return;
        }
        String error = text(directory.resolve(FAILED));
        List<Path> named = Pattern.compile(TABLES)
                .matcher(error)
                .results()
                .map(name -> directory.resolve(name.group()))
                .toList();
        if (store.getAggregatedLongProperty("rocksdb.live-sst-files-size") <= limitBytes
                || (named.isEmpty() && !error.isEmpty())) {
            try {
                store.verifyChecksum();
            } catch (RocksDBException e) {
                throw unreadableTable(directory, e);
            }
        }
        for (Path table : named) {
            try {
                TableFiles.verifyUnmapped(table);
            } catch (IOException e) {
                if (store.getLiveFiles(false).files.contains("/" + table.getFileName())) {
                    throw unreadableTable(directory, e);
                }
            }
        }
        Directories.delete(directory.resolve(FAILED));
    }

    private static IOException unreadableTable(Path directory, Exception cause) {
        IOException failure = damaged(directory, "contains an unreadable table file (" + cause.getMessage() + ")");
        failure.initCause(cause);
        return failure;
    }

    /** RocksDB reports some damage to a table file without its name, or blames the manifest. */
    public static Exception nameDamagedTable(Path directory, Exception failure) {
        Throwable cause = failure instanceof RocksDBException ? failure : failure.getCause();
        if (!(cause instanceof RocksDBException rocks)
                || rocks.getStatus() == null
                || rocks.getStatus().getCode() != org.rocksdb.Status.Code.Corruption
                || String.valueOf(failure.getMessage()).contains(".sst")) {
            return failure;
        }
        Path current = directory;
        try {
            for (Path table : Directories.list(directory, TABLES)) {
                current = table;
                TableFiles.verifyUnmapped(table);
            }
            return failure;
        } catch (IOException e) {
            return damaged(current, "is unreadable (" + failure.getMessage() + ")");
        }
    }

    private static String text(Path file) throws IOException {
        return Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
    }

    public static IOException damaged(Path file, String problem) {
        return new IOException(file + " " + problem + ". See docs/runbooks/damaged-file.md");
    }
}
