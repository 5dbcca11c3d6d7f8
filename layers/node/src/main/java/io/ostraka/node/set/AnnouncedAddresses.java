package io.ostraka.node.set;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/**
 * Discards the outdated addresses of a forced reconfiguration. Each overrides the configuration until this member sees it
 * there, which never happens if the member applies that move and a later one at once. Thread-safe.
 */
@NullMarked
final class AnnouncedAddresses {
    private final ReplicaSet set;
    private final Map<UUID, String> announced = new ConcurrentHashMap<>();
    private final AtomicBoolean polling = new AtomicBoolean();

    AnnouncedAddresses(ReplicaSet set) {
        this.set = set;
    }

    void add(Map<UUID, String> addresses) {
        set.moved(addresses);
        announced.putAll(addresses);
    }

    /** Runs {@link #discardOutdated} in the background, because an election can need the current addresses. */
    void poll(KnownSet known) {
        if (!announced.isEmpty() && polling.compareAndSet(false, true)) {
            Thread.startVirtualThread(() -> {
                try {
                    discardOutdated(
                            known,
                            Operation.ofProcess(
                                    "checkAddresses",
                                    "admin",
                                    Deadline.never(set.parts().clock())));
                } finally {
                    polling.set(false);
                }
            });
        }
    }

    /** Discards an address if its member replies only at the configured one. */
    void discardOutdated(KnownSet known, Operation operation) {
        known.addresses().forEach((member, configured) -> {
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
        return MemberProbe.of(set, address, operation)
                .filter(found -> found.id().equals(member))
                .isPresent();
    }
}
