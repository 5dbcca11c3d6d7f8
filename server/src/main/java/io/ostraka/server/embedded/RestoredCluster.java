package io.ostraka.server.embedded;

import io.ostraka.core.time.Ids;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Lets {@code ostraka cluster} open restored data directories. Used by {@code ostraka restore}; not a supported API. */
@NullMarked
public final class RestoredCluster {
    private RestoredCluster() {}

    /** Writes the files that reject a start with too few shards or, if {@code secured}, without access control. */
    public static void describe(Path directory, int shards, boolean secured) {
        var _ = ClusterFolder.open(directory, shards, 1, Ids.system());
        if (secured) {
            var _ = new EmbeddedSecurity(Optional.of(new ClusterSettings.Authentication(Optional.empty())), directory);
        }
    }
}
