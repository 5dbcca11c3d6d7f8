package io.ostraka.replication.raft;

import io.ostraka.core.file.CheckedFile;
import io.ostraka.core.log.LogEvent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last configuration of the group that this member applied, kept a second time with a checksum. Ratis's own file of it
 * ({@code raft-meta.conf}) has none: a flipped byte in it would give this member other members to count, and one that cannot be
 * read would leave it without any, waiting for a leader for ever.
 *
 * <pre>
 * configuration: incarnation entry(protobuf, in base 64)\n checksum\n
 * </pre>
 */
final class KeptConfiguration {
    private static final Logger LOG = LoggerFactory.getLogger(KeptConfiguration.class);
    private static final String FILE = "configuration";

    /** Outlives the truncated log, even if both other files are older copies. Optional. */
    private static final String CHECKPOINT_FILE = "ostraka.configuration";

    private final Path folder;
    private final UUID incarnation;

    /** @param folder where the group's own folder lies */
    KeptConfiguration(Path folder, UUID incarnation) {
        this.folder = folder;
        this.incarnation = incarnation;
    }

    /** Keeps one for good. Called after Ratis has written it, and before the log is cut behind it. */
    void note(long term, long index, RaftConfigurationProto configuration) {
        LogEntryProto entry = LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setConfigurationEntry(configuration)
                .build();
        try {
            write(folder.resolve(FILE), entry);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    Optional<LogEntryProto> applied() throws IOException {
        return read(folder.resolve(FILE));
    }

    /** Adds an {@link #applied} configuration to a new log base or checkpoint. */
    void saveIn(Path directory, Optional<LogEntryProto> applied) throws IOException {
        if (applied.isPresent()) {
            write(directory.resolve(CHECKPOINT_FILE), applied.get());
        }
    }

    private void write(Path file, LogEntryProto entry) throws IOException {
        CheckedFile.replace(file, incarnation + " " + Base64.getEncoder().encodeToString(entry.toByteArray()));
    }

    /**
     * Restores both files from the newest intact copy. With an older configuration, this member could elect itself
     * without a majority.
     *
     * @throws RaftFailure if no copy can be read
     */
    void restore() throws IOException {
        Path theirs = folder.resolve(incarnation.toString()).resolve("current").resolve("raft-meta.conf");
        Optional<LogEntryProto> there = Files.exists(theirs) ? parse(Files.readAllBytes(theirs)) : Optional.empty();
        Optional<LogEntryProto> kept = read(folder.resolve(FILE));
        Optional<LogEntryProto> newest = kept;
        for (LogBase base : LogBase.list(folder.resolve(incarnation.toString()))) {
            newest = newer(newest, read(base.path().resolve(CHECKPOINT_FILE)));
        }
        // Damage to Ratis's file can change its position or its members, but hardly both.
        if (!there.map(LogEntryProto::getConfigurationEntry).equals(newest.map(LogEntryProto::getConfigurationEntry))) {
            newest = newer(newest, there);
        }
        if (newest.isEmpty()) {
            if (Files.exists(theirs)) {
                throw RaftFailure.damaged(theirs, "is damaged, and there is no second copy of it");
            }
            return;
        }
        if (!newest.equals(there)) {
            logRestore(theirs);
            Files.write(theirs, newest.get().toByteArray());
        }
        if (!newest.equals(kept)) {
            logRestore(folder.resolve(FILE));
            write(folder.resolve(FILE), newest.get());
        }
    }

    private static Optional<LogEntryProto> newer(Optional<LogEntryProto> known, Optional<LogEntryProto> other) {
        return other.filter(entry ->
                        known.isEmpty() || TermIndex.valueOf(entry).compareTo(TermIndex.valueOf(known.get())) > 0)
                .or(() -> known);
    }

    private static void logRestore(Path file) {
        LogEvent.log(LOG.atWarn(), 20_000_022, "{file} is damaged or outdated; restoring it from another copy", file);
    }

    private Optional<LogEntryProto> read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        Optional<String> line = CheckedFile.read(file);
        if (line.isEmpty()) {
            LogEvent.log(LOG.atWarn(), 20_000_021, "{file} is damaged; using raft-meta.conf instead", file);
            return Optional.empty();
        }
        String[] words = line.get().split(" ");
        return words[0].equals(incarnation.toString())
                ? parse(Base64.getDecoder().decode(words[1]))
                : Optional.empty(); // of a group this member was in before
    }

    private static Optional<LogEntryProto> parse(byte[] bytes) {
        try {
            return Optional.of(LogEntryProto.parseFrom(bytes)).filter(LogEntryProto::hasConfigurationEntry);
        } catch (InvalidProtocolBufferException damaged) {
            return Optional.empty();
        }
    }
}
