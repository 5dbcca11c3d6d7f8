package io.ostraka.sharding.shard;

import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Catalog;
import java.util.LinkedHashSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Caches the namespaces that exist neither on this member nor on the config servers. Entries expire when the member's
 * catalog changes. Thread-safe.
 */
@NullMarked
final class AbsentCollections {
    /** About 1 MB with the longest names. */
    private static final int MAX_ENTRIES = 2_048;

    private final LinkedHashSet<Namespace> namespaces = new LinkedHashSet<>();
    private @Nullable Catalog validFor;

    synchronized boolean contains(Catalog catalog, Namespace namespace) {
        return catalog.equals(validFor) && namespaces.contains(namespace);
    }

    synchronized void remove(Namespace namespace) {
        namespaces.remove(namespace);
    }

    /** Adds an entry. The caller must have read {@code catalog} before its request to the config servers. */
    synchronized void add(Catalog catalog, Namespace namespace) {
        if (!catalog.equals(validFor)) {
            namespaces.clear();
            validFor = catalog;
        }
        if (namespaces.add(namespace) && namespaces.size() > MAX_ENTRIES) {
            namespaces.removeFirst();
        }
    }
}
