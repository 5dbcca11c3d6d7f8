package io.ostraka.sharding.shard;

import io.ostraka.core.placement.KeyRange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.View;
import io.ostraka.storage.Keys;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The records that may lie in a shard key range: all of them if the index of a hashed shard key has been dropped. */
@NullMarked
record RangeCandidates(CollectionEntry collection, Optional<KeyIndex> index) {

    /** Scans like {@link KeyIndex#walk}, but restarts if the position belongs to another index. */
    boolean scan(View view, KeyRange range, Optional<byte[]> position, KeyIndex.Visitor visitor) {
        int ident = index.map(KeyIndex::ident).orElse(collection.ident());
        Optional<byte[]> after = position.filter(key -> Keys.getInt(key, 0) == ident);
        if (index.isPresent()) {
            return index.get().walk(view, range, after, visitor);
        }
        byte[] from = after.orElseGet(new RecordStore(ident)::start);
        try (Rows rows = view.records(collection)) {
            for (boolean found = rows.seek(from); found; found = rows.next()) {
                byte[] key = rows.key();
                if (!Arrays.equals(key, from) && !visitor.visit(key, RecordStore.recordId(key))) {
                    return false;
                }
            }
            return true;
        }
    }
}
