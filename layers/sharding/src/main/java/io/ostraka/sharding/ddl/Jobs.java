package io.ostraka.sharding.ddl;

import io.ostraka.core.placement.ShardId;

/** Effects that are whole procedures, with changes of their own: carried out by whoever drives coordinators. */
public interface Jobs {
    /**
     * Moves all that is not sharded of a database to another shard, and makes that its primary. Done again it goes on.
     *
     * @param from where it was when this was asked for first
     * @param onlyFromThere whether nothing is to be done if it has been moved elsewhere since
     */
    void movePrimary(String database, ShardId from, ShardId to, boolean onlyFromThere);
}
