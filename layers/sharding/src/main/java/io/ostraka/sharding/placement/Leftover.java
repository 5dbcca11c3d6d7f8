package io.ostraka.sharding.placement;

import org.jspecify.annotations.NullMarked;

/** A caller's reason to believe that this shard's copy of a collection is no longer needed. */
@NullMarked
public enum Leftover {
    /** The config servers no longer track this collection under its name. */
    ABANDONED,
    /** A coordinator has moved the documents to another shard, or is removing this shard. */
    EMPTIED,
    /** This shard is being removed, and range deletion tasks account for all of the collection's documents. */
    RETAINED_ORPHANS,
    /** A migration needs the name for another collection. */
    NAME_NEEDED_BY_MIGRATION,
    /** A DDL operation needs the name for another collection. It holds the DDL lock, so earlier operations have ended. */
    NAME_NEEDED_BY_DDL,
    /** A committed resharding has replaced the collection. */
    RESHARDED
}
