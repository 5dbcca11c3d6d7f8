package io.ostraka.replication.raft;

import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** What the classes that Ratis instantiates need from their group. {@code frozen} keeps the member from standing for election. */
@NullMarked
record RaftContext(
        RaftTransport transport,
        RaftTimes times,
        Clock clock,
        Ids ids,
        BooleanSupplier frozen,
        Votes votes,
        ElectionTimeout election,
        LogRetention retention,
        IncomingCheckpoint incoming,
        RaftFiles files,
        CheckpointRenewal renewal) {}
