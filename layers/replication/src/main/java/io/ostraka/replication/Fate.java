package io.ostraka.replication;

import io.ostraka.core.error.CommandException;
import java.util.List;

/** How a proposal ended. There is no other end; until it is known, what the proposer locked stays locked. */
public sealed interface Fate {
    /**
     * Committed and applied on this member, with everything before it.
     *
     * @param results the value that {@link ReplicatedState#apply} returned for each of the proposals
     */
    record Applied(LogPosition position, List<Long> results) implements Fate {}

    /** Never appended: too large, too many waiting, or no leader at the door. */
    record Refused(CommandException reason) implements Fate {}

    /** An entry of a later leadership was applied and this one was not: it never will be. */
    record Void() implements Fate {}
}
