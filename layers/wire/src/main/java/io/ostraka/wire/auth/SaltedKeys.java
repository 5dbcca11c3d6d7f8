package io.ostraka.wire.auth;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;

/** Derives secrets from the keys of a key file, and caches them by salt. Thread-safe. */
@NullMarked
final class SaltedKeys {
    private static final int MAX_SALTS = 1_000;

    private final List<String> keys;
    private final Map<BsonBinary, List<SharedSecret>> derived = new ConcurrentHashMap<>();

    SaltedKeys(List<String> keys) {
        this.keys = List.copyOf(keys);
    }

    boolean isEmpty() {
        return keys.isEmpty();
    }

    int size() {
        return keys.size();
    }

    boolean hasShortKey() {
        return keys.stream().anyMatch(ClusterKey::isShort);
    }

    List<SharedSecret> derive(Optional<BsonBinary> salt) {
        if (derived.size() > MAX_SALTS) {
            derived.clear();
        }
        return salt.isEmpty()
                ? List.of()
                : derived.computeIfAbsent(
                        salt.get(),
                        bytes -> keys.stream()
                                .map(key -> SharedSecret.derive(key, bytes.getData()))
                                .toList());
    }
}
