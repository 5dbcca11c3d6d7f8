package io.ostraka.replication.raft;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.NullMarked;

/**
 * Pipelines log entries to a follower over one channel. A commit that no entries follow is sent in an empty append, when
 * {@link CommitNotices} allows. The follower's next index counts acknowledged entries only. Not thread-safe.
 */
@NullMarked
final class EntrySender {
    private static final int MAX_REQUEST_BYTES = 1 << 20;

    /** A follower checks its disk space once per request, so the entries of one must not grow much when applied. */
    private static final int MAX_GROWTH_BYTES = 4 << 20;

    /** A request for the entries from {@code first} up to, but excluding, {@code end}, and whether it left none unsent. */
    private record Sent(long first, long end, boolean endOfLog, CompletableFuture<AppendEntriesReplyProto> reply) {}

    private final PipelinedAppender appender;
    private final FollowerInfo follower;
    private final FollowerChannel channel;
    private final RaftContext context;
    private final CommitNotices notices = new CommitNotices();
    private final Deque<Sent> inFlight = new ArrayDeque<>();

    /** Whether the last request was accepted. Until one is, requests go one by one to find where the logs agree. */
    private boolean matched;

    /** The commit index that the follower has after the last request. */
    private long announcedCommit = RaftLog.INVALID_LOG_INDEX;

    EntrySender(PipelinedAppender appender, FollowerChannel channel, RaftContext context) {
        this.appender = appender;
        this.channel = channel;
        this.context = context;
        follower = appender.getFollower();
    }

    boolean isIdle() {
        return inFlight.isEmpty();
    }

    /** Sends a request if one is due and allowed, and returns how long to wait unless an entry or a reply arrives. */
    long send() throws IOException {
        long first = isIdle() ? follower.getNextIndex() : inFlight.getLast().end();
        boolean probing = isIdle() && appender.takeProbe();
        if (!probing && !hasNews(first, announcedCommit)) {
            return Long.MAX_VALUE;
        }
        boolean urgent = appender.takeUrgency();
        if (!probing && matched && first >= appender.getRaftLog().getNextIndex()) {
            long hold = notices.holdNanos(context.clock().nanos(), urgent);
            if (hold > 0) {
                return hold;
            }
        }
        long delay = matched || isIdle() ? channel.window().delayNanos() : Long.MAX_VALUE;
        if (delay > 0) {
            return delay;
        }
        TermIndex previous = appender.getPrevious(first);
        if (previous == null && first > RaftLog.LEAST_VALID_LOG_INDEX && first != follower.getSnapshotIndex() + 1) {
            throw new IOException("The log no longer has entry " + (first - 1));
        }
        long logEnd = appender.getRaftLog().getNextIndex();
        List<LogEntryProto> entries = read(first);
        var request = appender.getLeaderState()
                .newAppendEntriesRequestProto(follower, entries, previous, CallId.getAndIncrement());
        if (!matched) {
            var comparing = request.toBuilder();
            EntryOrigin.lastBefore(appender.getRaftLog(), first).ifPresent(origin -> origin.addTo(comparing));
            request = comparing.build();
        }
        if (previous == null) {
            // Without a previous entry, Ratis lets the follower commit one entry more than it has compared.
            request = request.toBuilder()
                    .setLeaderCommit(Math.min(request.getLeaderCommit(), first + entries.size() - 1))
                    .build();
        }
        // After a step-down, the log can hold another leader's entries.
        if (appender.isRunning()) {
            long end = first + entries.size();
            long commit = Math.min(request.getLeaderCommit(), end - 1);
            boolean onlyCommit = matched && !probing && entries.isEmpty();
            var reply = channel.send(
                            RaftMessages.APPEND, request, context.election().requestMillis(follower.getId()))
                    .thenApply(bytes -> acknowledge(first, end, onlyCommit, bytes));
            inFlight.add(new Sent(first, end, end > first && end >= logEnd, reply));
            announcedCommit = commit;
            notices.sent(context.clock().nanos(), end > first);
            var _ = reply.whenComplete((received, failure) -> {
                if (!onlyCommit
                        || failure != null
                        || !isSuccess(received)
                        || appender.hasProbe()
                        || hasNews(end, commit)) {
                    appender.notifyLogAppender();
                }
            });
        }
        return 0;
    }

    /** Whether a follower with this next index and commit index lacks an entry or a commit. Thread-safe. */
    private boolean hasNews(long nextIndex, long commitIndex) {
        RaftLog log = appender.getRaftLog();
        return nextIndex < log.getNextIndex() || commitIndex < Math.min(log.getLastCommittedIndex(), nextIndex - 1);
    }

    private static boolean isSuccess(AppendEntriesReplyProto reply) {
        return reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS;
    }

    private List<LogEntryProto> read(long first) throws IOException {
        RaftLog log = appender.getRaftLog();
        List<LogEntryProto> entries = new ArrayList<>();
        int bytes = 0;
        long growth = 0;
        for (long index = first;
                index < log.getNextIndex() && bytes < MAX_REQUEST_BYTES && growth < MAX_GROWTH_BYTES;
                index++) {
            LogEntryProto entry;
            try {
                entry = log.get(index);
            } catch (RaftLogIOException e) {
                appender.markUnreadable(index, e);
                throw e;
            }
            if (entry == null) {
                throw new IOException("The log no longer has entry " + index);
            }
            entries.add(entry);
            bytes += entry.getSerializedSize();
            growth += RaftEntry.growthBytes(entry);
        }
        return entries;
    }

    /** Runs on the channel's thread, so that a commit does not wait while the sender is blocked. */
    private AppendEntriesReplyProto acknowledge(long first, long end, boolean onlyCommit, byte[] bytes) {
        AppendEntriesReplyProto reply;
        try {
            reply = AppendEntriesReplyProto.parseFrom(RaftMessages.checked(bytes));
        } catch (IOException e) {
            throw new CompletionException(e);
        }
        appender.recordReply(isSuccess(reply) || reply.getNextIndex() != first);
        if (isSuccess(reply)) {
            // The reply to an empty request is trusted only for what is committed.
            boolean advanced =
                    follower.updateMatchIndex(end > first ? end - 1 : Math.min(end - 1, reply.getFollowerCommit()));
            if (advanced || !onlyCommit || appender.getLeaderState().isFollowerBootstrapping(follower)) {
                appender.getLeaderState().onFollowerSuccessAppendEntries(follower);
            }
        }
        return reply;
    }

    /** Handles the replies that have arrived. */
    void receive() throws IOException {
        while (!isIdle() && inFlight.getFirst().reply().isDone()) {
            Sent sent = inFlight.remove();
            AppendEntriesReplyProto reply = FollowerChannel.await(sent.reply());
            switch (reply.getResult()) {
                case SUCCESS -> {
                    matched = true;
                    follower.updateNextIndex(sent.end());
                    if (sent.endOfLog()) {
                        appender.reachedEndOfLog();
                    }
                }
                case INCONSISTENCY -> rewind(reply.getNextIndex());
                case NOT_LEADER, UNRECOGNIZED -> {
                    appender.onFollowerTerm(reply.getTerm());
                    throw new IOException("The follower is in term " + reply.getTerm());
                }
            }
            context.retention().replicating(follower.getId().toString(), follower.getNextIndex() - 1);
        }
    }

    private void rewind(long requested) throws IOException {
        matched = false;
        while (!isIdle()) {
            var _ = FollowerChannel.await(inFlight.remove().reply());
        }
        follower.setNextIndex(Math.min(requested, appender.getRaftLog().getNextIndex()));
    }
}
