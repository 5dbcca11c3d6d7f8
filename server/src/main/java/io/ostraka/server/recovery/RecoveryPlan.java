package io.ostraka.server.recovery;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What a recovery would do.
 *
 * @param steps the shards, and then the config servers
 * @param silent the localities, hosts or members that must be confirmed as lost
 * @param withoutSurvivor the replica sets of which no copy replies
 * @param refusals why the plan must not be carried out
 */
@NullMarked
public record RecoveryPlan(List<Step> steps, List<String> silent, List<String> withoutSurvivor, List<String> refusals) {
    /**
     * The recovery of one replica set.
     *
     * @param source the survivor with the latest writes
     * @param survivors the members of the new configuration
     * @param lost the silent voters, and the hosts of a rival copy
     * @param keptThrough the cluster time up to which the source has all writes
     * @param endsDispute whether this chooses between two copies that have both taken writes
     */
    public record Step(
            String replicaSet,
            String source,
            List<String> survivors,
            List<String> lost,
            long keptThrough,
            boolean mayLoseWrites,
            boolean endsDispute) {}
}
