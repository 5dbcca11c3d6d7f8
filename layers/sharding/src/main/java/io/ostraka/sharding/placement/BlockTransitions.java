package io.ostraka.sharding.placement;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.sharding.placement.CriticalSection.Exit;
import io.ostraka.sharding.placement.LocalPlacement.Absent;
import io.ostraka.sharding.placement.LocalPlacement.Prepared;
import io.ostraka.sharding.placement.LocalPlacement.Tracked;
import io.ostraka.sharding.placement.LocalPlacement.Untracked;
import io.ostraka.sharding.placement.PlacementChange.SetOwnership;
import io.ostraka.sharding.placement.PlacementChange.Store;
import io.ostraka.sharding.state.MigrationDonorDocument;
import io.ostraka.sharding.state.MigrationDonorState;
import io.ostraka.sharding.state.ReshardDonorDocument;
import io.ostraka.sharding.state.ReshardDonorState;
import io.ostraka.sharding.state.StateDocument;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * The part of {@link PlacementTransitions} that blocks and releases a collection.
 *
 * <p>An ownership stores which keys are blocked, but not for whom. A donor's block therefore changes in the same proposal as its
 * state document, which names the holder. The block of a {@link Prepared} collection belongs to its DDL operation.
 */
@NullMarked
record BlockTransitions(LocalPlacement state, StateDocuments documents) {
    /** A write that was routed while nothing was sharded could otherwise store a document that no shard will own. */
    List<PlacementChange> join(Holder.Ddl ddl) {
        return state instanceof Untracked && state.is(ddl.collection())
                ? List.of(new SetOwnership(Ownerships.preparing(ddl.key())))
                : List.of();
    }

    List<PlacementChange> blockWrites(Holder holder) {
        return switch (holder) {
            case Holder.Ddl ddl -> prepare(ddl);
            case Holder.Migration migration ->
                donorChanges(
                        holder,
                        document(migration).withState(MigrationDonorState.BLOCKED),
                        owned -> owned.block(migration.migration().range()));
            case Holder.Resharding resharding -> {
                ReshardDonorDocument donor = document(resharding);
                if (donor.attempt() == resharding.attempt() && donor.state() == ReshardDonorState.BLOCKED) {
                    yield List.of();
                }
                if (donor.attempt() >= resharding.attempt()) {
                    throw Holder.Resharding.timedOut();
                }
                yield donorChanges(
                        holder,
                        donor.withState(ReshardDonorState.BLOCKED, resharding.attempt()),
                        owned -> owned.block(Ownerships.allKeys(owned.key())));
            }
        };
    }

    private List<PlacementChange> prepare(Holder.Ddl ddl) {
        if (!state.is(ddl.collection())) {
            throw ErrorCode.NAMESPACE_NOT_FOUND.because("'%s' was dropped during the operation", ddl.namespace());
        }
        if (!(state instanceof Untracked || state instanceof Prepared)) {
            throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because("'%s' is already sharded", ddl.namespace());
        }
        return List.of(new SetOwnership(Ownerships.preparing(ddl.key())));
    }

    List<PlacementChange> blockReads(Holder holder, DocumentSum transferred) {
        return switch (holder) {
            case Holder.Ddl ddl ->
                throw ErrorCode.INTERNAL_ERROR.because("Preparing '%s' cannot block its reads", ddl.namespace());
            case Holder.Migration migration ->
                donorChanges(
                        holder,
                        document(migration)
                                .withState(MigrationDonorState.COMMITTING)
                                .withDocuments(transferred),
                        owned -> owned.commit(migration.migration().range()));
            case Holder.Resharding resharding -> {
                ReshardDonorDocument donor = document(resharding);
                if (donor.attempt() != resharding.attempt() || donor.state() == ReshardDonorState.FOLLOWING) {
                    throw Holder.Resharding.timedOut();
                }
                yield donor.state() == ReshardDonorState.COMMITTING
                        ? List.of()
                        : donorChanges(
                                holder,
                                donor.withState(ReshardDonorState.COMMITTING, resharding.attempt()),
                                owned -> owned.commit(Ownerships.allKeys(owned.key())));
            }
        };
    }

    List<PlacementChange> release(Holder holder, Exit exit) {
        return switch (holder) {
            case Holder.Ddl ddl -> releaseDdl(ddl);
            case Holder.Migration migration -> releaseMigration(migration, exit);
            case Holder.Resharding resharding -> releaseResharding(resharding, exit);
        };
    }

    private List<PlacementChange> releaseDdl(Holder.Ddl ddl) {
        if (state instanceof Absent) {
            throw ErrorCode.NAMESPACE_NOT_FOUND.because("ns does not exist: %s", ddl.namespace());
        }
        return state instanceof Prepared && state.is(ddl.collection())
                ? List.of(new SetOwnership(Optional.empty()))
                : List.of();
    }

    private List<PlacementChange> releaseMigration(Holder.Migration holder, Exit exit) {
        MigrationDonorDocument donor = document(holder);
        if (exit == Exit.EXPIRED && donor.state() != MigrationDonorState.BLOCKED) {
            return List.of();
        }
        boolean holdsBlock =
                donor.state() == MigrationDonorState.BLOCKED || donor.state() == MigrationDonorState.COMMITTING;
        return donorChanges(
                holder,
                donor.withState(exit == Exit.ABORT ? MigrationDonorState.ABORTED : MigrationDonorState.FOLLOWING),
                owned -> holdsBlock ? unblock(owned, donor.migration().range(), Set.of(donor.id())) : owned);
    }

    private List<PlacementChange> releaseResharding(Holder.Resharding holder, Exit exit) {
        ReshardDonorDocument donor = document(holder);
        // Storing the attempt rejects its delayed requests. An abort rejects those of every attempt.
        int attempt = exit == Exit.ABORT ? Integer.MAX_VALUE : holder.attempt();
        boolean holdsBlock = donor.state() != ReshardDonorState.FOLLOWING;
        if (donor.attempt() > attempt
                || (donor.attempt() == attempt && !holdsBlock)
                || (exit == Exit.EXPIRED && donor.state() != ReshardDonorState.BLOCKED)) {
            return List.of();
        }
        return donorChanges(holder, donor.withState(ReshardDonorState.FOLLOWING, attempt), owned -> {
            Ownership released =
                    holdsBlock ? unblock(owned, Ownerships.allKeys(owned.key()), Set.of(donor.id())) : owned;
            // Aborting a revert finalizes its resharding, so documents need not fit the previous key any more.
            return exit == Exit.ABORT ? released.withRetainedKey(Optional.empty()) : released;
        });
    }

    /** A donor's document changes even if its collection was dropped or untracked, so that the operation can end. */
    private List<PlacementChange> donorChanges(Holder holder, StateDocument next, UnaryOperator<Ownership> change) {
        return state instanceof Tracked tracked && state.is(holder.collection())
                ? List.of(new SetOwnership(change.apply(tracked.ownership())), new Store(next))
                : List.of(new Store(next));
    }

    /** Unblocks a range for the donors in {@code leaving}, except for the keys that other donors are blocking. */
    Ownership unblock(Ownership ownership, KeyRange range, Set<UUID> leaving) {
        Ownership kept = withBlocksOfDonors(ownership.release(range), leaving);
        return new Ownership(
                ownership.key(),
                ownership.version(),
                ownership.owned(),
                ownership.blocked().intersect(kept.blocked()),
                ownership.committing().intersect(kept.committing()),
                ownership.retainedKey(),
                ownership.globalIndexes());
    }

    /** Adds the blocks that the collection's state documents record, except those of the donors in {@code leaving}. */
    Ownership withBlocksOfDonors(Ownership ownership, Set<UUID> leaving) {
        Ownership result = ownership;
        for (MigrationDonorDocument donor : documents.migrationDonors()) {
            if (state.is(donor.migration().collection()) && !leaving.contains(donor.id())) {
                result = switch (donor.state()) {
                    case BLOCKED -> result.block(donor.migration().range());
                    case COMMITTING -> result.commit(donor.migration().range());
                    case FOLLOWING, GIVEN, ABORTED -> result;
                };
            }
        }
        // A resharding donor's state changes only under the ownership lock, so it is stable without a lock of its own.
        for (ReshardDonorDocument donor : documents.reshardDonors()) {
            if (donor.state() != ReshardDonorState.FOLLOWING
                    && !leaving.contains(donor.id())
                    && state.is(donor.plan().uuid())) {
                KeyRange all = Ownerships.allKeys(ownership.key());
                result = donor.state() == ReshardDonorState.BLOCKED ? result.block(all) : result.commit(all);
            }
        }
        return result;
    }

    private MigrationDonorDocument document(Holder.Migration holder) {
        return documents.migrationDonors().stream()
                .filter(donor -> donor.id().equals(holder.migration().id()))
                .findFirst()
                .orElseThrow();
    }

    private ReshardDonorDocument document(Holder.Resharding holder) {
        return documents.reshardDonors().stream()
                .filter(donor -> donor.id().equals(holder.id()))
                .findFirst()
                .orElseThrow(Holder.Resharding::timedOut);
    }
}
