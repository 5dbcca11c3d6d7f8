package io.ostraka.replicaset;

import io.ostraka.core.bson.RawDocument;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads a member's stored configuration, and parses it only when it has changed. Thread-safe. */
@NullMarked
final class ConfigReader {
    private record Parsed(RawDocument stored, Optional<StoredConfig> config) {}

    private final MemberData data;
    private volatile @Nullable Parsed parsed;

    ConfigReader(MemberData data) {
        this.data = data;
    }

    Optional<StoredConfig> read() {
        RawDocument stored = data.findRaw(StoredConfig.ID).orElse(null);
        if (stored == null) {
            return Optional.empty();
        }
        Parsed last = parsed;
        if (last == null || !last.stored().equals(stored)) {
            last = new Parsed(stored, Optional.of(StoredConfig.of(stored.toBson())));
            parsed = last;
        }
        return last.config();
    }
}
