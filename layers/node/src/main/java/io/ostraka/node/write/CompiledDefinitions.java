package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.memory.ParsedSize;
import io.ostraka.node.catalog.Catalog;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Caches compiled validators or indexes by ident. It starts over when it is full.
 * Thread-safe; reads take no lock.
 */
@NullMarked
final class CompiledDefinitions<T> {
    private final Map<Integer, T> byIdent = new ConcurrentHashMap<>();
    private long bytes;

    @Nullable
    T get(int ident) {
        return byIdent.get(ident);
    }

    synchronized T put(int ident, RawDocument definition, T compiled) {
        if (bytes > HeapShare.COMPILED_DEFINITIONS.perMember()) {
            byIdent.clear();
            bytes = 0;
        }
        bytes += ParsedSize.of(definition);
        byIdent.put(ident, compiled);
        return compiled;
    }

    /** Discards the definitions that the catalog lacks: those that were dropped, or that an aborted transaction created. */
    void retain(Catalog catalog) {
        byIdent.keySet().removeIf(ident -> !catalog.uses(ident));
    }
}
