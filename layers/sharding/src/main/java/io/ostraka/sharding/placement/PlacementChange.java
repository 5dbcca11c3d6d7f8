package io.ostraka.sharding.placement;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.sharding.state.StateCollection;
import io.ostraka.sharding.state.StateDocument;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** An output of {@link PlacementTransitions}. The changes of one transition commit in one proposal, in their order. */
@NullMarked
sealed interface PlacementChange {
    /** Replaces the collection's ownership. Without one, it is untracked. */
    record SetOwnership(Optional<Ownership> ownership) implements PlacementChange {
        SetOwnership(Ownership ownership) {
            this(Optional.of(ownership));
        }
    }

    /** Counts owned documents as orphans. */
    record Disown(DocumentSum documents) implements PlacementChange {}

    /** Counts orphans as owned documents. */
    record Adopt(DocumentSum documents) implements PlacementChange {}

    record Store(StateDocument document) implements PlacementChange {}

    record Delete(StateCollection<?> collection, UUID id) implements PlacementChange {}

    /** Drops the collection, without an oplog entry. */
    record Drop() implements PlacementChange {}

    /** Turns the collection into a resharding copy, and all its documents into orphans. */
    record Demote(Namespace copy, UUID uuid, Ownership ownership) implements PlacementChange {}

    /** Gives the name to a resharding copy, and counts all its documents as owned. */
    record Promote(Namespace copy, Ownership ownership) implements PlacementChange {}
}
