package io.ostraka.query.run;

import io.ostraka.core.memory.SpillSpace;
import io.ostraka.core.operation.QueryTime;
import io.ostraka.query.collation.Collation;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.bson.BsonArray;
import org.bson.BsonTimestamp;

/**
 * What a running query may know of the world outside its documents. Immutable, but for the generator.
 *
 * @param nowMillis {@code $$NOW}: one reading for the whole command
 * @param clusterTime {@code $$CLUSTER_TIME}
 * @param interruption asked between rows
 * @param random for {@code $sample} and {@code $rand}
 * @param limits bounds of memory
 * @param collation how strings compare
 * @param spill where what memory does not hold goes
 * @param foreign where other collections are read
 * @param indexes those it may use
 */
public record RunContext(
        long nowMillis,
        BsonTimestamp clusterTime,
        Interruption interruption,
        RandomGenerator random,
        QueryLimits limits,
        Collation collation,
        SpillSpace spill,
        ForeignCollections foreign,
        AllowedIndexes indexes,
        Supplier<BsonArray> userRoles) {
    /** A context in which no other collection can be read, strings compare by their bytes, and all is held in memory. */
    public RunContext(
            long nowMillis,
            BsonTimestamp clusterTime,
            Interruption interruption,
            RandomGenerator random,
            QueryLimits limits) {
        this(
                nowMillis,
                clusterTime,
                interruption,
                random,
                limits,
                Collation.SIMPLE,
                SpillSpace.NONE,
                ForeignCollections.NONE,
                AllowedIndexes.ALL,
                interruption::userRoles);
    }

    /** Returns a generator for one thread that draws many numbers. The shared generator takes a lock for each. */
    public RandomGenerator splitRandom() {
        return new SplittableRandom(random.nextLong());
    }

    /** The same, where other collections are read. */
    public RunContext with(ForeignCollections collections) {
        return new RunContext(
                nowMillis,
                clusterTime,
                interruption,
                random,
                limits,
                collation,
                spill,
                collections,
                indexes,
                userRoles);
    }

    /** The same, ended by somebody else. */
    public RunContext with(Interruption other) {
        return new RunContext(
                nowMillis, clusterTime, other, random, limits, collation, spill, foreign, indexes, userRoles);
    }

    /** The same, where strings compare by these rules. */
    public RunContext with(Collation rules) {
        return new RunContext(
                nowMillis, clusterTime, interruption, random, limits, rules, spill, foreign, indexes, userRoles);
    }

    /** The same, where what memory does not hold goes to disk. */
    public RunContext with(SpillSpace space) {
        return new RunContext(
                nowMillis, clusterTime, interruption, random, limits, collation, space, foreign, indexes, userRoles);
    }

    /** The same, where only these indexes are used. */
    public RunContext with(AllowedIndexes allowed) {
        return new RunContext(
                nowMillis, clusterTime, interruption, random, limits, collation, spill, foreign, allowed, userRoles);
    }

    /** Returns a context that {@code notablescan} does not restrict. */
    public RunContext allowingCollectionScans() {
        QueryLimits relaxed = new QueryLimits(
                limits.sortBytesMax(), limits.groupBytesMax(), limits.scanRangesMax(), false, limits.pool());
        return new RunContext(
                nowMillis, clusterTime, interruption, random, relaxed, collation, spill, foreign, indexes, userRoles);
    }

    public RunContext withUserRoles(Supplier<BsonArray> roles) {
        return new RunContext(
                nowMillis, clusterTime, interruption, random, limits, collation, spill, foreign, indexes, roles);
    }

    /** Ends a query that was killed or is late. */
    @FunctionalInterface
    public interface Interruption {
        /** Returns if the query may go on, else throws a {@link io.ostraka.core.error.CommandException}. */
        void check();

        /** A plan has begun to run; what it has done so far can be asked for at any time. */
        default void began(Work work) {}

        /** Identifies the application's operation, for all its plans and batches. Empty for other work. */
        default OptionalLong clientOperation() {
            return OptionalLong.empty();
        }

        /** The hash of the shape of the client's request, if this is one. */
        default Optional<String> shapeHash() {
            return Optional.empty();
        }

        /** The roles of the user whose operation this is. Background work has none. */
        default BsonArray userRoles() {
            return new BsonArray();
        }

        /** Whether {@code $sample} must return the same documents each time, as the shard key report needs. */
        default boolean isRepeatable() {
            return false;
        }

        /** The time that a router has fixed for the query. */
        default Optional<QueryTime> queryTime() {
            return Optional.empty();
        }
    }
}
