package io.ostraka.replication.raft;

import io.ostraka.core.time.Clock;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.jspecify.annotations.NullMarked;

/**
 * Gives an election more time after earlier ones have failed. A vote takes several disk syncs, so on slow disks none would
 * arrive within Ratis's fixed timeout. Thread-safe.
 */
@NullMarked
final class ElectionBackoff {
    /** Split votes also occur on healthy hosts, where a quick retry is best. */
    private static final int FAST_ELECTIONS = 2;

    private static final int MAX_FACTOR = 4;

    private final RaftTimes times;
    private final Clock clock;
    private long preVoteTerm = -1;
    private long waitUntilNanos;

    ElectionBackoff(RaftTimes times, Clock clock) {
        this.times = times;
        this.clock = clock;
        waitUntilNanos = clock.nanos();
    }

    /** Returns the time for a request's election, or 0 for Ratis's own timeout. */
    long millis(RequestVoteRequestProto request) {
        // Every leader appends an entry, and a pre-vote does not start a term.
        long failed =
                request.getCandidateTerm() - request.getCandidateLastEntry().getTerm() - (request.getPreVote() ? 0 : 1);
        return times.request() * Math.clamp(failed + 1 - FAST_ELECTIONS, 0, MAX_FACTOR);
    }

    /** Records a granted vote. Only a term's first pre-vote counts, because a candidate that cannot win repeats it forever. */
    synchronized void recordGranted(RequestVoteRequestProto request) {
        if (request.getPreVote()) {
            if (request.getCandidateTerm() <= preVoteTerm) {
                return;
            }
            preVoteTerm = request.getCandidateTerm();
        }
        waitUntilNanos = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(millis(request));
    }

    /** Whether this member's request would interrupt the election of a candidate that it supports. */
    synchronized boolean mustWait(RequestVoteRequestProto request) {
        return request.getPreVote() && millis(request) > 0 && waitUntilNanos - clock.nanos() > 0;
    }
}
