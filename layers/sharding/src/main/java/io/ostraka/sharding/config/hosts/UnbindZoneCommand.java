package io.ostraka.sharding.config.hosts;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.hosts.HostsState;
import io.ostraka.sharding.zones.BoundZones;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** {@code {unbindZone: name}}: lets the members of a zone's shards run on any host again. */
@NullMarked
record UnbindZoneCommand(ConfigServices services, HostRegistry registry) {
    Command<?> command() {
        return ShardingSpecs.UNBIND_ZONE
                .forwarded()
                .withParser(Fields::ownString)
                .handle((zone, operation) -> {
                    registry.change(operation, state -> unbind(zone, state));
                    return new BsonDocument();
                });
    }

    private List<CatalogStore.Change> unbind(String zone, HostsState state) {
        List<String> hosts = state.hostsNaming(zone);
        if (!hosts.isEmpty()) {
            throw ErrorCode.ZONE_STILL_IN_USE.because(
                    "Cannot unbind zone '%s', because these hosts name it: %s. Restart them with --zones and their other zones or an empty value, or run removeHost for them.",
                    zone, String.join(", ", hosts));
        }
        if (!state.boundZones().contains(zone)) {
            throw ErrorCode.ZONE_NOT_FOUND.because(
                    "Zone '%s' is not bound to hosts. listHosts shows the boundZones.", zone);
        }
        BsonString name = new BsonString(zone);
        return List.of(
                new CatalogStore.Change.Delete(BoundZones.COLLECTION, name),
                services.changelog().change("unbindZone", "", new BsonDocument("zone", name)));
    }
}
