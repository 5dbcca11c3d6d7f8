package io.ostraka.sharding.config.zones;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.MovedTenant;
import io.ostraka.sharding.config.services.ConfigServices;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Keeps a collection that {@code moveTenant} has skipped writable when it is renamed. */
@NullMarked
public record TenantSkips(ConfigServices services) {
    /** Whether any moved tenant skips a collection. */
    public boolean isSkipped(Namespace namespace) {
        return TenantCoverage.isNeeded(services, namespace)
                && MovedTenant.of(services.store(), namespace.database()).stream()
                        .anyMatch(moved -> moved.skips(namespace));
    }

    /** Skips the new name for each tenant that skips the old one. The old one stays skipped, as it does after a drop. */
    public void followRename(Namespace from, Namespace to, Operation operation) {
        if (!from.database().equals(to.database())) {
            return;
        }
        var _ = services.withShardsLocked(operation, () -> {
            List<CatalogStore.Change> changes = changes(from, to);
            if (!changes.isEmpty()) {
                services.store().commit(changes);
            }
            return true;
        });
    }

    private List<CatalogStore.Change> changes(Namespace from, Namespace to) {
        List<CatalogStore.Change> changes = new ArrayList<>();
        for (MovedTenant moved : MovedTenant.of(services.store(), from.database())) {
            Set<String> skipped = moved.skipped();
            if (skipped != null && moved.skips(from) && !moved.skips(to)) {
                Set<String> extended = new HashSet<>(skipped);
                extended.add(to.collection());
                changes.add(MovedTenant.put(moved.tenant(), moved.zone(), extended));
            }
        }
        return changes;
    }
}
