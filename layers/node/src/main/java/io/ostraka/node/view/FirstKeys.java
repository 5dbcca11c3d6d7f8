package io.ostraka.node.view;

import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.index.IndexKeys;
import io.ostraka.storage.IndexStore;
import java.util.Arrays;

/**
 * Meets each document once on a walk over an index: an array behind the fields that matter gives a document several keys, and the
 * first of them stands for it. Keeps nothing, so a walk may go on anywhere.
 */
public final class FirstKeys {
    private final ReadableCollection collection;
    private final boolean several;
    private final IndexKeys keys;

    /** @param index one in which every document is, of the values of fields */
    public FirstKeys(ReadableCollection collection, IndexEntry index) {
        this.collection = collection;
        this.several = index.multikey() != 0;
        this.keys = IndexKeys.of(index.definition().fields());
    }

    /** @param entry as it is stored */
    public boolean isFirst(View view, byte[] entry) {
        return !several
                || view.document(collection, IndexStore.recordId(entry))
                        .map(document -> keys.of(document).keys().iterator().next())
                        .filter(first -> Arrays.equals(first.bytes(), IndexStore.keyString(entry)))
                        .isPresent();
    }
}
