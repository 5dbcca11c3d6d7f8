package io.ostraka.replication.raft;

import io.ostraka.core.file.Durable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Stops a member that has committed an entry that its leader lacks. That happens only if a majority has lost synced entries, so
 * this member may hold the only copy of acknowledged writes. Thread-safe.
 */
@NullMarked
public final class Divergence {
    public static final String REMEDY = "See docs/runbooks/diverged-member.md.";

    private static final String MARKER = "diverged";

    private final Path directory;
    private final LongPredicate keepsEntriesOf;
    private final Consumer<Throwable> onFailure;

    Divergence(Path directory, LongPredicate keepsEntriesOf, Consumer<Throwable> onFailure) {
        this.keepsEntriesOf = keepsEntriesOf;
        this.directory = directory;
        this.onFailure = onFailure;
    }

    /** Whether the member with this Raft directory has diverged. It must not serve clients or rejoin with its data. */
    public static boolean isMarked(Path directory) {
        return Files.exists(directory.resolve(MARKER));
    }

    /** Marks and fails this member, and throws, if one of a leader's entries cannot be in one log with the committed ones. */
    void check(RaftServer.Division division, long leaderTerm, List<TermIndex> leaderEntries) throws IOException {
        TermIndex committed = lastCommitted(division);
        // A former leader may have any entries. The term is read last, so that it covers the commit.
        if (committed == null || leaderTerm < division.getInfo().getCurrentTerm()) {
            return;
        }
        for (TermIndex entry : leaderEntries) {
            if (conflict(committed, entry)) {
                throw stop("It has committed " + describe(committed) + ", but the primary has " + describe(entry));
            }
        }
        checkUncommitted(division, leaderTerm, leaderEntries);
    }

    private void checkUncommitted(RaftServer.Division division, long leaderTerm, List<TermIndex> leaderEntries)
            throws IOException {
        RaftLog log = division.getRaftLog();
        TermIndex last = log.getLastEntryTermIndex();
        if (last == null
                || last.getTerm() >= leaderTerm
                || division.getRaftConf().getPeer(division.getId()) == null) {
            return;
        }
        TermIndex proposed = EntryOrigin.lastBefore(log, last.getIndex() + 1)
                .map(EntryOrigin::position)
                .orElse(null);
        for (TermIndex entry : leaderEntries) {
            if (proposed != null && conflict(proposed, entry) && keepsEntriesOf.test(proposed.getTerm())) {
                // No marker: the member can continue once its host has copied its files.
                RaftFailure failure = new RaftFailure(
                        "This member has " + describe(proposed)
                                + ", which may have been acknowledged, but the primary has " + describe(entry)
                                + ". Its host keeps a copy of its files, and then reopens it.",
                        null);
                onFailure.accept(failure);
                throw new IOException(failure.getMessage(), failure);
            }
        }
    }

    /** Marks and fails this member, and throws, if a request shows that another leader has used one of its terms. */
    void checkOrigins(RaftServer.Division division, AppendEntriesRequestProto request) throws IOException {
        if (request.getLeaderTerm() < division.getInfo().getCurrentTerm()) {
            return;
        }
        RaftLog log = division.getRaftLog();
        long end = log.getNextIndex();
        List<EntryOrigin> origins = new ArrayList<>();
        Optional<EntryOrigin> previous = EntryOrigin.in(request);
        if (previous.isPresent()) {
            origins.add(previous.get());
        }
        for (LogEntryProto entry : request.getEntriesList()) {
            if (entry.getIndex() >= end) {
                break;
            }
            origins.add(EntryOrigin.of(entry));
        }
        for (EntryOrigin origin : origins) {
            if (origin.conflictsWith(log)) {
                throw stop("Its " + describe(origin.position()) + " differs from the primary's");
            }
        }
    }

    private static String describe(TermIndex entry) {
        return "entry " + entry.getIndex() + " of term " + entry.getTerm();
    }

    /** Terms never decrease along a log. */
    private static boolean conflict(TermIndex committed, TermIndex other) {
        return (other.getIndex() <= committed.getIndex() && other.getTerm() > committed.getTerm())
                || (other.getIndex() >= committed.getIndex() && other.getTerm() < committed.getTerm());
    }

    private static @Nullable TermIndex lastCommitted(RaftServer.Division division) {
        long index = division.getRaftLog().getLastCommittedIndex();
        SnapshotInfo base = division.getStateMachine().getLatestSnapshot();
        // Release 0.5.0 can leave uncommitted entries in the log up to an installed checkpoint.
        return base != null && base.getIndex() >= index
                ? base.getTermIndex()
                : division.getRaftLog().getTermIndex(index);
    }

    private IOException stop(String evidence) {
        RaftFailure failure = new RaftFailure(
                "This member has diverged from the primary. " + evidence
                        + ". Its next start keeps its files, which may hold acknowledged writes that the other members"
                        + " have lost, and resyncs it. " + REMEDY,
                null);
        try {
            Durable.replace(directory.resolve(MARKER), failure.getMessage() + "\n");
        } catch (IOException e) {
            failure.addSuppressed(e); // The next start detects the conflict again.
        }
        onFailure.accept(failure);
        return new IOException(failure.getMessage(), failure);
    }
}
