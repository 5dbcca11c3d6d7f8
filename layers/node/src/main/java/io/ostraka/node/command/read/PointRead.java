package io.ostraka.node.command.read;

import io.ostraka.command.request.read.FindRequest;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.bson.BsonType;

/**
 * A find by {@code _id}, alone or beside other equalities such as the shard key. It needs no parsed filter, plan or cursor.
 *
 * @param key the key of the {@code _id} under the simple collation
 * @param text whether a collation could affect the match
 * @param alone whether the filter has no other field
 */
record PointRead(FindRequest request, KeyString key, boolean text, boolean alone) {
    /** Returns the lookup if the request qualifies, and otherwise null. */
    static PointRead of(FindRequest request) {
        boolean plain = request.projection().isEmpty()
                && request.sort().isEmpty()
                && request.hint().isEmpty()
                && request.skip() == 0
                && request.firstBatch() > 0
                && request.min().isEmpty()
                && request.max().isEmpty()
                && !request.returnKey()
                && !request.showRecordId()
                && !request.tailable()
                && request.collation().isEmpty()
                && request.let().isEmpty();
        if (!plain) {
            return null;
        }
        KeyString key = null;
        boolean text = false;
        int fields = 0;
        for (RawCursor field = request.filter().cursor(); field.next(); fields++) {
            boolean isId = field.nameEquals("_id");
            if (!Lookup.isOneValue(field.type()) || (isId ? key != null : !isPlainName(field.name()))) {
                return null;
            }
            key = isId ? KeyString.builder().add(field, false).build() : key;
            text |= field.type() == BsonType.STRING;
        }
        return key == null ? null : new PointRead(request, key, text, fields == 1);
    }

    private static boolean isPlainName(String name) {
        return !name.isEmpty() && !name.startsWith("$") && name.indexOf('.') < 0;
    }

    /** Returns the one match or none. Returns null if the answer needs a plan after all. */
    List<RawDocument> find(Snapshot snapshot, ReadableCollection collection) {
        if (collection.indexes().isEmpty()
                || (text && !collection.collation().isSimple())
                || (!alone && (collection.isTimeSeries() || snapshot.hasIndexFilters()))) {
            return null;
        }
        Optional<StoredRecord> found;
        if (request.limit() == 1 || Lookup.isUnique(collection) || namesShardKey(collection)) {
            found = Lookup.byId(snapshot, collection, key);
        } else {
            // Migrations can bring together equal _id values that have different shard keys.
            List<StoredRecord> all = Lookup.all(snapshot, collection, key);
            if (all.size() > 1) {
                return null;
            }
            found = all.isEmpty() ? Optional.empty() : Optional.of(all.getFirst());
        }
        if (!alone && found.isPresent() && !hasSameValues(found.get().document())) {
            return null;
        }
        Lookup.count(snapshot, collection, found);
        return found.isEmpty() ? List.of() : List.of(found.get().document());
    }

    private boolean namesShardKey(ReadableCollection collection) {
        for (String field : collection.ownership().orElseThrow().key().fields()) {
            if (request.filter().find(field) == null) {
                return false;
            }
        }
        return true;
    }

    /** Equal bytes always match. Other values can too, such as an array or another type of number, which the planner decides. */
    private boolean hasSameValues(RawDocument document) {
        for (RawCursor wanted = request.filter().cursor(); wanted.next(); ) {
            RawCursor stored = document.find(wanted.name());
            if (stored == null
                    || !Arrays.equals(
                            wanted.array(),
                            wanted.elementOffset(),
                            wanted.elementOffset() + wanted.elementSize(),
                            stored.array(),
                            stored.elementOffset(),
                            stored.elementOffset() + stored.elementSize())) {
                return false;
            }
        }
        return true;
    }

    /** Whether a document has the {@code _id}. */
    boolean matches(RawDocument document) {
        RawCursor id = document.find("_id");
        return id != null && key.equals(KeyString.builder().add(id, false).build());
    }
}
