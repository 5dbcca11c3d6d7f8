package io.ostraka.replication.raft;

import io.ostraka.replication.ReplicatedState;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes committed entries to {@link ReplicatedState#prefetch} shortly before a lagging member applies them. */
@NullMarked
final class LogReadAhead implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogReadAhead.class);

    /** A member that keeps up does not spend the CPU time. */
    private static final int MIN_BACKLOG_ENTRIES = 16;

    private static final int ROUND_BYTES = 256 << 10;

    /** More could leave the caches again before they are applied. */
    private static final int ROUNDS_AHEAD = 4;

    private final ReplicatedState state;
    private final ExecutorService thread;
    private volatile long appliedIndex;

    // Only the thread uses these.
    private final PartialBatches partial = new PartialBatches();
    private final Deque<Long> roundEnds = new ArrayDeque<>();
    private long nextIndex;

    LogReadAhead(String name, ReplicatedState state) {
        this.state = state;
        thread = new ThreadPoolExecutor(
                0,
                1,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(1),
                Thread.ofPlatform().daemon().name("raft-read-ahead-" + name).factory(),
                new ThreadPoolExecutor.DiscardPolicy());
    }

    /** Called by the apply thread after each entry. A ready leader has cached what it applies. */
    void applied(long index, RaftServer.Division member) {
        appliedIndex = index;
        if (member.getRaftLog().getLastCommittedIndex() - index >= MIN_BACKLOG_ENTRIES
                && !member.getInfo().isLeaderReady()) {
            thread.execute(() -> run(member.getRaftLog()));
        }
    }

    private void run(RaftLog log) {
        try {
            while (isDue(log)) {
                state.prefetch(readRound(log));
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("Prefetching failed; applying the entry reports any lasting error", e);
        }
    }

    private boolean isDue(RaftLog log) {
        long applied = appliedIndex;
        roundEnds.removeIf(end -> end <= applied);
        if (nextIndex <= applied) {
            nextIndex = applied + 1;
            partial.clear();
        }
        return !thread.isShutdown() && roundEnds.size() < ROUNDS_AHEAD && nextIndex <= log.getLastCommittedIndex();
    }

    private List<byte[]> readRound(RaftLog log) throws IOException {
        List<byte[]> proposals = new ArrayList<>();
        long bytes = 0;
        while (bytes < ROUND_BYTES && nextIndex <= log.getLastCommittedIndex()) {
            LogEntryProto entry = log.get(nextIndex++);
            if (entry != null && entry.hasStateMachineLogEntry()) {
                var data = entry.getStateMachineLogEntry().getLogData();
                bytes += data.size();
                RaftEntry part = RaftEntry.decode(data.asReadOnlyByteBuffer());
                // An entry that was proposed in another term is void. A larger batch is not worth a second copy on the
                // heap.
                if (part.term() == entry.getTerm() && part.parts() <= ROUNDS_AHEAD) {
                    partial.reached(entry.getTerm());
                    partial.take(part).map(RaftEntry::proposals).ifPresent(proposals::addAll);
                }
            }
        }
        roundEnds.add(nextIndex - 1);
        return proposals;
    }

    @Override
    public void close() {
        thread.close();
    }
}
