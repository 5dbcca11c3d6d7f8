package io.ostraka.sharding.ddl;

import io.ostraka.core.placement.ShardId;
import org.jspecify.annotations.NullMarked;

/** The steps of database operations that run other coordinators and migrations. Both are idempotent. */
@NullMarked
public interface DatabaseSteps {
    /**
     * Moves the unsharded collections of a database and changes its primary shard.
     *
     * @param from the primary shard at the time of the request
     * @param onlyFromThere whether to do nothing if the database has another primary shard by now
     */
    void movePrimary(String database, ShardId from, ShardId to, boolean onlyFromThere);

    /** Drops the tracked collections of a database one at a time, and then the rest. */
    void dropDatabase(String database);
}
