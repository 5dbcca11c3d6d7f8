package io.ostraka.sharding.zones;

import java.util.Collection;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether data may be in a place: a chunk or a document on a shard, or a copy of a shard on a host. A copy is a member, the
 * kept data of a former member, or a restored directory.
 *
 * <pre>ZoneRule.allows(shardZones, ZoneRule.host(hostZones, boundZones))</pre>
 */
@NullMarked
public final class ZoneRule {
    /** A shard or a host. */
    public static final class Place {
        private final Predicate<String> acceptsZone;
        private final boolean acceptsUnzoned;

        private Place(Predicate<String> acceptsZone, boolean acceptsUnzoned) {
            this.acceptsZone = acceptsZone;
            this.acceptsUnzoned = acceptsUnzoned;
        }
    }

    private ZoneRule() {}

    /** Describes a shard. One that is dedicated to a tenant accepts no data without a zone. */
    public static Place shard(Set<String> zones, boolean dedicated) {
        return new Place(zones::contains, !dedicated);
    }

    /**
     * Describes a host. A zone that is not bound to hosts constrains no host.
     *
     * @param zones the host's {@code --zones}
     * @param boundZones those of the cluster, which {@link BoundZones#of} derives from its config data
     */
    public static Place host(Collection<String> zones, Set<String> boundZones) {
        return new Place(zone -> zones.contains(zone) || !boundZones.contains(zone), true);
    }

    /** Whether data that belongs to all of these zones, or to none if there are none, may be in a place. */
    public static boolean allows(Collection<String> dataZones, Place place) {
        for (String zone : dataZones) {
            if (!place.acceptsZone.test(zone)) {
                return false;
            }
        }
        return !dataZones.isEmpty() || place.acceptsUnzoned;
    }
}
