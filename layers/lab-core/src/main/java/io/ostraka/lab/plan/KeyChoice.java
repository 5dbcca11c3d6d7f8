package io.ostraka.lab.plan;

import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.analysis.Broadcast;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.analysis.IdWrites;
import io.ostraka.lab.analysis.ShardLoad;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;

/**
 * A shard key with the global indexes that it needs or that pay off under it.
 *
 * @param globalUnique the unique indexes that must become global
 * @param hasGlobalIndexes whether the collection would have any, including existing ones
 * @param broadcasts the queries that remain untargeted
 * @param load the requests on the busiest shard for each operation on the collection
 */
@NullMarked
public record KeyChoice(
        Candidate candidate,
        List<BsonDocument> globalUnique,
        List<LookupIndex> lookupIndexes,
        boolean hasGlobalIndexes,
        List<Broadcast> broadcasts,
        double load) {

    /**
     * A proposed global index. Shares are of the collection's operations.
     *
     * @param servedShare the broadcasts that it targets
     * @param writeShare the writes that must maintain it
     * @param saving the reduction of {@link KeyChoice#load}
     */
    public record LookupIndex(
            String field, double servedShare, double shardsPerLookup, double writeShare, double saving) {
        public BsonDocument key() {
            return new BsonDocument(field, new BsonInt32(1));
        }
    }

    private static final double COST_PER_INDEX = 1.05;

    public ShardKey key() {
        return candidate.key();
    }

    public IdWrites idWrites() {
        return candidate.measures().idWrites();
    }

    String leadingField() {
        return key().fields().getFirst();
    }

    /** Returns the load, raised by the drawbacks that are not load, such as jumbo chunks. */
    double cost() {
        ShardLoad base = candidate.measures().load();
        return load
                * base.equivalentTo(candidate.score())
                / base.total()
                * Math.pow(COST_PER_INDEX, globalUnique.size() + lookupIndexes.size());
    }
}
