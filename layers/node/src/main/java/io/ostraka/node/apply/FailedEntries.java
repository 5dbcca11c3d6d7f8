package io.ostraka.node.apply;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.Directories;
import io.ostraka.core.log.LogEvent;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.replication.LogEntry;
import io.ostraka.storage.StorageFailure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Describes a committed entry that cannot be applied in a file, and skips the entry once an operator has renamed that
 * file; see docs/runbooks/damaged-file.md. The name holds the entry's checksum, so it matches no other entry.
 */
@NullMarked
public final class FailedEntries {
    private static final Logger LOG = LoggerFactory.getLogger(FailedEntries.class);

    /** An entry has no effect if its proposal is from another term. */
    private static final long NO_TERM = -1;

    private static final int MAX_LINES = 1_000;
    private static final int MAX_LINE_LENGTH = 2_000;

    private final Path directory;
    private final List<Path> skipped;

    FailedEntries(Path store) {
        directory = Objects.requireNonNull(store.toAbsolutePath().getParent());
        try {
            skipped = Directories.list(directory, "ostraka\\.entry-.*\\.skip");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether a member's directory has the report of an entry that no operator has skipped. */
    public static boolean existIn(Path member) {
        try {
            return !Directories.list(member, "ostraka\\.entry-.*\\.failed").isEmpty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Replaces each skipped entry by one that only advances the position. */
    List<LogEntry> filter(List<LogEntry> entries) {
        return skipped.isEmpty() ? entries : entries.stream().map(this::filter).toList();
    }

    private LogEntry filter(LogEntry entry) {
        Path file = file(entry, ".skip");
        if (!skipped.contains(file)) {
            return entry;
        }
        LogEvent.log(LOG.atWarn(), 20_000_902, "Skipping a committed write, as {file} requests", file);
        return new LogEntry(entry.position(), NO_TERM, entry.proposal());
    }

    /** Writes the report and returns the error with which the member stops. */
    RuntimeException report(LogEntry entry, Catalog catalog, RuntimeException cause) {
        if (cause instanceof StorageFailure
                || (cause instanceof CommandException known && known.code() == ErrorCode.INTERRUPTED_AT_SHUTDOWN)) {
            return cause;
        }
        Path file = file(entry, ".failed");
        List<String> lines = new ArrayList<>(List.of(entry.position().toString(), cause.toString()));
        try {
            ProposalCodec.decode(entry.proposal()).changes().stream()
                    .limit(MAX_LINES)
                    .map(change -> describe(change, catalog))
                    .forEach(line -> lines.add(line.substring(0, Math.min(line.length(), MAX_LINE_LENGTH))));
        } catch (RuntimeException e) {
            lines.add("The entry cannot be decoded: " + e);
        }
        try {
            Files.write(file, (String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
        String message = "Cannot apply log entry " + entry.position().index() + ": " + cause + ". " + file
                + " describes it; see docs/runbooks/damaged-file.md.";
        LogEvent.log(LOG.atError(), 20_000_903, "{reason}", message);
        return new IllegalStateException(message, cause);
    }

    private static String describe(Change change, Catalog catalog) {
        return switch (change) {
            case Change.PutRecord put ->
                "write to " + name(put.collection(), catalog) + ": "
                        + put.document().toBson().toJson();
            case Change.PatchRecord patch -> "update in " + name(patch.collection(), catalog) + ": " + patch.id();
            case Change.DeleteRecord delete -> "delete from " + name(delete.collection(), catalog) + ": " + delete.id();
            default -> change.toString();
        };
    }

    private static String name(int ident, Catalog catalog) {
        return catalog.byIdent(ident)
                .map(collection -> collection.namespace().toString())
                .orElse("collection " + ident);
    }

    private Path file(LogEntry entry, String suffix) {
        CRC32C checksum = new CRC32C();
        checksum.update(entry.proposal());
        return directory.resolve(
                "ostraka.entry-" + entry.position().index() + "-" + Long.toHexString(checksum.getValue()) + suffix);
    }
}
