package io.ostraka.replication;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The members that share one log, seen from one of them. */
public interface ReplicaGroup extends AutoCloseable {
    /** This member's leadership, once its own first entry is applied; empty if another leads or none. */
    Optional<Leadership> leadership();

    /**
     * Proposes bytes evaluated under a leadership. Returns at once; the future is completed with the outcome, from
     * another thread; it fails only where the outcome stays unknown (storage failed here), and the leadership ends with it.
     *
     * @param proposals decided in this order and together, so that each may build on those before it; at most
     *     {@link ReplicationLimits#proposalBytes} in all; not changed afterwards
     */
    CompletableFuture<ProposalOutcome> propose(Leadership leadership, List<byte[]> proposals);

    /** Proposes entries that expand to {@code appliedBytes} when they are applied, which limits the size of their batch. */
    default CompletableFuture<ProposalOutcome> propose(
            Leadership leadership, List<byte[]> proposals, long appliedBytes) {
        return propose(leadership, proposals);
    }

    /** One alone. */
    default CompletableFuture<ProposalOutcome> propose(Leadership leadership, byte[] proposal) {
        return propose(leadership, List.of(proposal));
    }

    /**
     * Has something run after each change of who leads; at once, if somebody does. It runs on a thread of the group's and
     * must not wait for it.
     */
    void watch(Runnable changed);

    /** Whether this member is all there is of the group, and decides alone. */
    default boolean isAlone() {
        return false;
    }

    /** Whether a commit can take a long round trip, so that larger proposals are faster. */
    default boolean isDistant() {
        return false;
    }

    /** Announces a proposal of this size, so that the pauses of copying a large one cause no election. */
    default void expect(long bytes) {}

    /** Returns the error that stopped replication on this member. It stays stopped until it is restarted. */
    default Optional<Throwable> failure() {
        return Optional.empty();
    }

    /** How many proposals wait for their outcome. */
    int waiting();

    /**
     * Ends this member's leadership and its part in the group. Where the members are one, every waiting proposal gets its
     * outcome first; otherwise what is not decided yet stays unknown.
     */
    @Override
    void close();
}
