package io.ostraka.replication.raft;

import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.replication.ReplicatedState;
import java.util.Set;
import org.apache.ratis.server.leader.LogAppender;
import org.jspecify.annotations.NullMarked;

/** What the classes that Ratis instantiates need from their group. */
@NullMarked
record RaftContext(
        RaftTransport transport,
        RaftTimes times,
        Clock clock,
        Ids ids,
        Candidacy candidacy,
        Votes votes,
        ElectionTimeout election,
        LogRetention retention,
        IncomingCheckpoint incoming,
        RaftFiles files,
        DurabilityGate gate,
        StallDetector stall,
        Set<LogAppender> appenders,
        Checkpoints checkpoints,
        ReplicatedState state,
        BackgroundScheduler background) {}
