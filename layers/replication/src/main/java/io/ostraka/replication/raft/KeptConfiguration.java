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
            CheckedFile.replace(
                    folder.resolve(FILE),
                    incarnation + " " + Base64.getEncoder().encodeToString(entry.toByteArray()));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /**
     * Puts Ratis's file back where it is not what was kept here. That also takes back one configuration if this member died
     * between the two writes; the log still has it.
     *
     * @throws RaftFailure if neither file can be read
     */
    void restore() throws IOException {
        Path theirs = folder.resolve(incarnation.toString()).resolve("current").resolve("raft-meta.conf");
        Optional<LogEntryProto> there = Files.exists(theirs) ? parse(Files.readAllBytes(theirs)) : Optional.empty();
        Optional<LogEntryProto> kept = read();
        if (kept.isPresent() && !kept.equals(there)) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_022,
                    "{file} is damaged or incomplete; restoring it from {source}",
                    theirs,
                    FILE);
            Files.write(theirs, kept.get().toByteArray());
        } else if (kept.isEmpty() && there.isEmpty() && Files.exists(theirs)) {
            throw new RaftFailure(
                    theirs + " is damaged, and there is no second copy of it. " + RaftFailure.FILL_AGAIN, null);
        }
    }

    private Optional<LogEntryProto> read() throws IOException {
        Path file = folder.resolve(FILE);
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
