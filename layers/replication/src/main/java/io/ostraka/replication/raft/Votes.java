package io.ostraka.replication.raft;

import io.ostraka.core.file.CheckedFile;
import io.ostraka.core.file.Durable;
import io.ostraka.replication.LogPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;

/**
 * The last vote this member gave, noted a second time with a checksum before the vote leaves: Ratis's own file of term and vote
 * ({@code raft-meta}) has none, and one flipped digit in it would let a member vote twice in a term. Safe for many threads.
 *
 * <pre>
 * votes: incarnation term candidate\n checksum\n
 * </pre>
 *
 * A term of 0, in which nobody votes, stands for who made the group.
 */
final class Votes {
    static final String FILE = "votes";

    private record Vote(UUID incarnation, long term, String candidate) {
        String line() {
            return incarnation + " " + term + " " + candidate;
        }
    }

    private final Path file;
    private final UUID incarnation;
    private Vote last;

    /**
     * @param folder the group's
     * @throws RaftFailure if the file is damaged
     */
    Votes(Path folder, UUID incarnation) {
        this.incarnation = incarnation;
        file = folder.resolve(FILE);
        last = read();
    }

    /** Notes a vote for good; nothing is written for one that is known. Votes of older terms are not noted. */
    synchronized void note(long term, String candidate) throws IOException {
        Vote vote = new Vote(incarnation, term, candidate);
        if (vote.equals(last) || last.incarnation().equals(incarnation) && term < last.term()) {
            return;
        }
        CheckedFile.replace(file, vote.line());
        last = vote;
    }

    /**
     * Notes who makes this group, before there is anything of it: until its first entry Ratis keeps nowhere that this member is
     * in it, and one that dies in between would wait for a leader for ever. With all of the member: Ratis takes a configuration
     * in which only an address differs for no change.
     */
    void begin(RaftMember maker) throws IOException {
        note(0, maker.id() + "/" + maker.priority() + "/" + maker.address());
    }

    /** The member that made this group, if nothing was decided in it since. */
    synchronized Optional<RaftMember> maker() {
        if (!last.incarnation().equals(incarnation)
                || last.term() != 0
                || last.candidate().isEmpty()) {
            return Optional.empty();
        }
        String[] words = last.candidate().split("/", 3);
        return Optional.of(new RaftMember(UUID.fromString(words[0]), words[2], Integer.parseInt(words[1]), true));
    }

    /**
     * Compares what Ratis has kept with the last vote noted here, and with the term of the last applied entry.
     *
     * @throws RaftFailure if Ratis's file is damaged, older or gone
     */
    void check(Path groupFolder, LogPosition applied) {
        Path meta = groupFolder.resolve("current").resolve("raft-meta");
        boolean voted = last.incarnation().equals(incarnation) && last.term() != 0;
        long appliedTerm = applied.incarnation().equals(incarnation) ? applied.term() : 0;
        if (!voted && appliedTerm == 0 && !Files.exists(meta)) {
            return; // this group has not voted yet
        }
        Properties kept = new Properties();
        try (var in = Files.newBufferedReader(meta, StandardCharsets.UTF_8)) {
            kept.load(in);
        } catch (IOException | IllegalArgumentException e) {
            throw damaged(meta, e);
        }
        long term;
        try {
            term = Long.parseLong(kept.getProperty("term", ""));
        } catch (NumberFormatException e) {
            throw damaged(meta, e);
        }
        if (term < appliedTerm) {
            throw RaftFailure.damaged(
                    meta, "is damaged or an older copy: it has term " + term + ", but the data has " + appliedTerm);
        }
        // A later term than the last vote's is known from others; to take one for later than it is does no harm.
        boolean other = term == last.term() && !last.candidate().equals(kept.getProperty("votedFor"));
        if (voted && (term < last.term() || other)) {
            throw damaged(meta, null);
        }
    }

    private Vote read() {
        if (!Files.exists(file)) {
            return new Vote(incarnation, 0, "");
        }
        try {
            String line = CheckedFile.read(file).orElseThrow(() -> damaged(file, null));
            String[] words = line.split(" ", -1);
            return new Vote(UUID.fromString(words[0]), Long.parseLong(words[1]), words[2]);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static RaftFailure damaged(Path file, Exception cause) {
        return new RaftFailure(
                "The vote checksum shows that " + file + " is damaged. " + RaftFailure.FILL_AGAIN, cause);
    }

    /** Creates a group's directory with its first term, atomically. Ratis has no API for this. */
    void beginAt(long term, RaftMember maker) {
        Path staged = file.resolveSibling("group.tmp");
        try {
            Path current = Files.createDirectories(staged.resolve("current"));
            Durable.replace(current.resolve("raft-meta"), "term=" + term + "\nvotedFor=\n");
            Durable.sync(staged);
            begin(maker);
            Files.move(staged, file.resolveSibling(incarnation.toString()), StandardCopyOption.ATOMIC_MOVE);
            Durable.sync(file.getParent());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
