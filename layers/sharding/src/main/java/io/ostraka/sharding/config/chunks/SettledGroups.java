package io.ostraka.sharding.config.chunks;

import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ColocationGroup;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The colocation groups whose members shared all bounds and shards in the last balancer round. Comparing members decodes
 * every chunk, so it is not repeated until one changes. Thread-safe.
 */
@NullMarked
final class SettledGroups {
    /** Identifies the chunks of all members. */
    record Version(int fields, List<Optional<PlacementVersion>> members) {
        static Version of(ClusterCatalog catalog, ColocationGroup group) {
            return new Version(
                    group.fields(),
                    group.members().stream()
                            .map(member -> catalog.table(member.namespace()).map(RoutingTable::highest))
                            .toList());
        }
    }

    private volatile Map<Version, RoutingTable> tables = Map.of();

    /** Returns the leader's table by whole prefix values, if the group is settled. */
    Optional<RoutingTable> table(Version version) {
        return Optional.ofNullable(tables.get(version));
    }

    void replace(Map<Version, RoutingTable> settled) {
        tables = Map.copyOf(settled);
    }
}
