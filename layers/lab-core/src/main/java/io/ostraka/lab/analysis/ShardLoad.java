package io.ostraka.lab.analysis;

import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.simulation.Growth;
import io.ostraka.lab.simulation.QueryRouting;
import io.ostraka.lab.simulation.ShardLogs;
import org.jspecify.annotations.NullMarked;

/**
 * The share of all operations that reach the busiest shard, by cause. A query counts once on each shard that it
 * reaches. Sampling noise is removed, so that it cannot decide a ranking.
 *
 * @param insertShare the share of inserts in the workload
 * @param keyUpdates the load of the transactions that move documents whose key changes
 * @param uniqueIds the load of the entries that keep chosen {@code _id}s unique
 */
@NullMarked
public record ShardLoad(
        int shards,
        double insertShare,
        double hotInserts,
        double scatterGather,
        double hotQueries,
        double keyUpdates,
        double uniqueIds) {
    /** The requests that a second participant adds to a write: its statement and the two-phase commit. */
    public static final int DISTRIBUTED_WRITE_REQUESTS = 4;

    /** The lower of the two shares of inserts that are tried if the workload shows none. */
    public static final double MIN_ASSUMED_SHARE = 0.2;

    private static final double MIN_LOGGED_SHARE = 0.05;
    private static final double ROUNDING = 1e-9;

    /** Computes the load. If the input does not show the share of inserts, this is the worse of a low and a high one. */
    static ShardLoad of(
            ShardKey key,
            Growth growth,
            QueryRouting.Tally queries,
            double keyUpdateShare,
            IdWrites idWrites,
            Dataset data,
            int shards) {
        double even = 1.0 / shards;
        double uniqueIds = idWrites.requests() / shards;
        int perPeriod = growth.periodInserts();
        double inserts = Math.max(
                excess(growth.hottestInsertShare(), even, perPeriod, shards),
                excess(growth.latestInsertShare(), even, growth.latestInserts() / 2, shards));
        if (queries.count() == 0) {
            return new ShardLoad(shards, 1, inserts, 0, 0, 0, uniqueIds);
        }
        double mean = queries.meanShards() / shards;
        double skew = ShardLogs.distortsSkew(data, key)
                ? 0
                : excess(queries.busiestReach(), mean, queries.observations(), shards);
        double moves = keyUpdateShare * DISTRIBUTED_WRITE_REQUESTS / shards;
        double assumed = inserts > 0 && inserts + ROUNDING > mean - even + skew + moves
                ? 1 - MIN_ASSUMED_SHARE
                : MIN_ASSUMED_SHARE;
        double share = data.inserts() == 0 ? assumed : loggedInsertShare(data);
        // An upsert may insert. Routing it against the final chunks hides the hot shard that it met at the time.
        double upserts = data.inserts() == 0 ? 0 : Math.max(0, queries.targetedUpsertShare() * inserts - skew);
        return new ShardLoad(
                shards,
                share,
                share * inserts + (1 - share) * upserts,
                (1 - share) * Math.max(0, mean - even),
                (1 - share) * skew,
                (1 - share) * moves,
                uniqueIds);
    }

    static double loggedInsertShare(Dataset data) {
        return Math.clamp(
                (double) data.inserts() / (data.inserts() + data.totalQueries()),
                MIN_LOGGED_SHARE,
                1 - MIN_LOGGED_SHARE);
    }

    /** Returns by how much the largest of the shards' shares exceeds their mean, beyond what chance explains. */
    private static double excess(double largest, double mean, int observations, int shards) {
        double noise = Math.sqrt(2 * Math.log(shards) * mean * Math.max(0, 1 - mean) / Math.max(1, observations));
        double tolerated = Math.min(mean + 0.9 * (1 - mean), mean + noise);
        return largest <= tolerated ? 0 : (largest - tolerated) * (1 - mean) / (1 - tolerated);
    }

    public double even() {
        return 1.0 / shards;
    }

    public double total() {
        return even() + hotInserts + scatterGather + hotQueries + keyUpdates + uniqueIds;
    }

    /** Returns the penalty for one of the causes. Together they leave a quarter of the score if one shard gets everything. */
    double penalty(double cause) {
        return cause <= 0 ? 0 : 1 - Math.pow(even() / total(), exponent() * cause / (total() - even()));
    }

    /** Returns the load that would give a score, if load were the only drawback. */
    public double equivalentTo(double score) {
        return even() * Math.pow(100 / score, 1 / exponent());
    }

    private double exponent() {
        return Math.log(4) / Math.log(shards);
    }
}
