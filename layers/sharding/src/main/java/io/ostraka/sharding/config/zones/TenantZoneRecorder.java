package io.ostraka.sharding.config.zones;

import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.task.Trigger;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.catalog.MovedTenant;
import io.ostraka.sharding.config.services.ConfigServices;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Stores the zones of the tenants that were moved before data format 12, once that is enabled. The collections without a tenant's
 * ranges count as skipped, so that an upgrade rejects no write to one that was.
 */
@NullMarked
public record TenantZoneRecorder(ConfigServices services) {
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    public Trigger run(Operation operation) {
        if (!DataFormat.TENANT_ZONES.isAllowedIn(services.store().formatVersion())) {
            return Trigger.poll(INTERVAL);
        }
        Set<String> databases = new TreeSet<>();
        for (MovedTenant moved : MovedTenant.all(services.store())) {
            if (moved.skipped() == null) {
                databases.add(moved.tenant().database());
            }
        }
        for (String database : databases) {
            if (services.catalog().database(database).isPresent()) {
                Set<String> names = TenantRanges.allCollections(services, database, operation);
                var _ = services.withShardsLocked(operation, () -> storeDerived(database, names));
            }
        }
        return Trigger.DONE;
    }

    private boolean storeDerived(String database, Set<String> collections) {
        for (MovedTenant moved : MovedTenant.of(services.store(), database)) {
            if (moved.skipped() == null) {
                Set<String> skipped = new TreeSet<>(collections);
                skipped.removeIf(name -> moved.zoneOfRanges(
                                ColocationGroup.leaderOf(services.catalog(), new Namespace(database, name)))
                        .filter(moved.zone()::equals)
                        .isPresent());
                services.store().commit(List.of(MovedTenant.put(moved.tenant(), moved.zone(), skipped)));
            }
        }
        return true;
    }
}
