package io.ostraka.replicaset;

import io.ostraka.core.operation.Operation;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Discards the outdated addresses of a forced reconfiguration. Each overrides the configuration until this member sees it
 * there, which never happens if the member applies that move and a later one at once. Thread-safe.
 */
@NullMarked
final class AnnouncedAddresses {
    private final ReplicaSet set;
    private final Map<UUID, String> announced = new ConcurrentHashMap<>();

    AnnouncedAddresses(ReplicaSet set) {
        this.set = set;
    }

    void add(Map<UUID, String> addresses) {
        set.moved(addresses);
        announced.putAll(addresses);
    }

    /** Discards an address if its member replies only at the configured one. */
    void discardOutdated(Operation operation) {
        set.known().map(StoredConfig::addresses).orElse(Map.of()).forEach((member, configured) -> {
            String address = announced.get(member);
            if (address == null) {
                return;
            }
            if (!address.equals(set.calls().address(member, ""))) {
                announced.remove(member, address);
            } else if (!address.equals(configured)
                    && !repliesAt(member, address, operation)
                    && repliesAt(member, configured, operation)) {
                set.calls().forgetMove(member, address);
            }
        });
    }

    private boolean repliesAt(UUID member, String address, Operation operation) {
        return set.monitor()
                .probeHost(address, operation)
                .filter(found -> found.id().equals(member))
                .isPresent();
    }
}
