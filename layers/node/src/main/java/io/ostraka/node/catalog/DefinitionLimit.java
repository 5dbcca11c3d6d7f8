package io.ostraka.node.catalog;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.memory.ParsedSize;
import org.jspecify.annotations.NullMarked;

/** Limits the views, validators and index definitions of a catalog, which stay in memory and are loaded at every start. */
@NullMarked
public final class DefinitionLimit {
    /** Ordinary options and indexes are always accepted. */
    private static final long EXEMPT_BYTES = 32 << 10;

    private DefinitionLimit() {}

    /** Throws ExceededMemoryLimit if the catalog has no room for these collection options or this index. */
    public static void check(Catalog catalog, RawDocument definition) {
        checkGrowth(catalog, heapBytes(definition));
    }

    /** Checks only the growth, so that a definition can be shortened in a catalog that is over the limit. */
    public static void checkReplacement(Catalog catalog, RawDocument before, RawDocument after) {
        checkGrowth(catalog, heapBytes(after) - heapBytes(before));
    }

    private static long heapBytes(RawDocument definition) {
        return ParsedSize.retained(ParsedSize.of(definition));
    }

    private static void checkGrowth(Catalog catalog, long addedBytes) {
        long total = addedBytes;
        if (total <= EXEMPT_BYTES) {
            return;
        }
        for (CollectionEntry entry : catalog.all()) {
            total += heapBytes(RawDocument.of(entry.options()));
            for (IndexEntry index : entry.indexes()) {
                total += heapBytes(index.definition().toDocument());
            }
        }
        long limit = HeapShare.DEFINITIONS.perMember();
        if (total > limit) {
            throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                    "Views, validators and index definitions would need about %d bytes, but the limit is %d. Drop or shorten some, or give the server a larger heap.",
                    total, limit);
        }
    }
}
