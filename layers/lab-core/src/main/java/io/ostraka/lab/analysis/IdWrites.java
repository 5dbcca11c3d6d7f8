package io.ostraka.lab.analysis;

import io.ostraka.core.placement.IdHash;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.model.SampledDocument;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.index.ShardedUniqueness;
import org.jspecify.annotations.NullMarked;

/**
 * The writes that are transactions across shards under a key, because their {@code _id} has an entry in an ID index.
 *
 * @param documentShare the share of the documents that have an entry
 * @param inserts the share of all operations that insert such a document
 * @param deletes the share of all operations that delete one
 */
@NullMarked
public record IdWrites(double documentShare, double inserts, double deletes) {
    /** The requests that an entry adds to an insert that commits in one step: a write that also prepares, and the decision. */
    public static final int ONE_STEP_REQUESTS = 2;

    private static final IdWrites NONE = new IdWrites(0, 0, 0);

    static IdWrites of(ShardKey key, Dataset data, Product target) {
        CollectionInfo collection = data.collection();
        if (target != Product.OSTRAKA
                || collection.isTimeSeries()
                || collection.allowsRepeatedIds()
                || ShardedUniqueness.isDeterminedById(key, Collation.of(collection.collation()))) {
            return NONE;
        }
        int chosen = 0;
        for (SampledDocument document : data.sample().documents()) {
            if (IdHash.isChosen(document.fields().find("_id"))) {
                chosen++;
            }
        }
        double share = (double) chosen / data.sample().documents().size();
        double inserts = data.inserts() == 0 ? ShardLoad.MIN_ASSUMED_SHARE : ShardLoad.loggedInsertShare(data);
        long deleteCount = data.queries().stream().filter(Query::isDelete).count();
        double deletes =
                (1 - inserts) * deleteCount / Math.max(1, data.queries().size());
        return new IdWrites(share, share * inserts, share * deletes);
    }

    /** Returns whether a typical insert or delete writes an entry. */
    public boolean areTypical() {
        return documentShare >= 0.5;
    }

    /** Returns the requests that the entries add to an average operation. */
    double requests() {
        return inserts * ONE_STEP_REQUESTS + deletes * ShardLoad.DISTRIBUTED_WRITE_REQUESTS;
    }
}
