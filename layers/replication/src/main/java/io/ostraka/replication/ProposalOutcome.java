package io.ostraka.replication;

import io.ostraka.core.error.CommandException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The outcome of a proposal. The writer keeps its locks until this is known. */
@NullMarked
public sealed interface ProposalOutcome {
    /**
     * Committed and applied on this member, with everything before it.
     *
     * @param results the value that {@link ReplicatedState#apply} returned for each of the proposals
     */
    record Applied(LogPosition position, List<Long> results) implements ProposalOutcome {}

    /** Never appended to the log: it was too large, the queue was full, or this member was no longer primary. */
    record Refused(CommandException reason) implements ProposalOutcome {}

    /** It will never be applied, because an entry of a later term was applied before it. */
    record Discarded() implements ProposalOutcome {}
}
