package io.ostraka.node.view;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.ConfigIndexes;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.sort.SortPattern;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Accepts a hint of an index that programs expect and that is not built: one of {@link ConfigIndexes}, or the time index
 * that release 0.3.0 gave every expiring time series.
 */
@NullMarked
final class UnbuiltIndexHint {
    private UnbuiltIndexHint() {}

    /** Replaces such a hint with the order of the index, unless the query has its own. Key bounds and metadata need a real index. */
    static FindQuery resolve(FindQuery query, ReadableCollection collection) {
        if (query.hint().isEmpty()
                || query.limits().isPresent()
                || !query.metadata().isEmpty()
                || !(collection instanceof CollectionEntry entry)) {
            return query;
        }
        RawDocument hint = query.hint().get();
        Optional<IndexDefinition> hinted = expected(entry).stream()
                .filter(index -> Selection.isHinted(index, hint))
                .findFirst();
        if (hinted.isEmpty()
                || entry.indexes().stream()
                        .anyMatch(index -> index.isReady() && Selection.isHinted(index.definition(), hint))) {
            return query;
        }
        return query.sort().isEmpty() && !query.countOnly()
                ? query.unhinted().sorted(SortPattern.parse(hinted.get().keyPattern()))
                : query.unhinted();
    }

    private static List<IndexDefinition> expected(CollectionEntry entry) {
        return entry.isTimeSeries()
                ? entry.expiresBy().map(UnbuiltIndexHint::indexOn).stream().toList()
                : ConfigIndexes.unbuilt(entry);
    }

    private static IndexDefinition indexOn(String time) {
        RawDocument key = new RawBuilder().put(time, 1).build();
        return IndexDefinition.parse(
                new RawBuilder().put("key", key).put("name", time + "_1").build());
    }
}
