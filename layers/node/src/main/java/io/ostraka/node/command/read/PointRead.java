package io.ostraka.node.command.read;

import io.ostraka.command.request.read.FindRequest;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import java.util.List;
import java.util.Optional;
import org.bson.BsonType;

/**
 * A find by {@code {_id: value}} alone, which needs no plan or cursor.
 *
 * @param key the value's key under the simple collation
 * @param text whether a collation could affect the match
 */
record PointRead(KeyString key, boolean text) {
    /** Returns the lookup if the request qualifies. */
    static Optional<PointRead> of(FindRequest request) {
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
        RawCursor field = request.filter().cursor();
        if (!plain || !field.next() || !field.nameEquals("_id") || !Lookup.isOneValue(field.type())) {
            return Optional.empty();
        }
        KeyString key = KeyString.builder().add(field, false).build();
        boolean text = field.type() == BsonType.STRING;
        return field.next() ? Optional.empty() : Optional.of(new PointRead(key, text));
    }

    /** Whether the collection's collation allows this lookup. */
    boolean isFor(ReadableCollection collection) {
        return !collection.indexes().isEmpty()
                && (!text || collection.collation().isSimple());
    }

    /** Returns the owned matches. There can be several if migrations brought equal {@code _id} values together. */
    List<RawDocument> find(Snapshot snapshot, ReadableCollection collection) {
        return Lookup.allPlanned(snapshot, collection, key).stream()
                .map(StoredRecord::document)
                .toList();
    }

    boolean matches(RawDocument document) {
        RawCursor id = document.find("_id");
        return id != null && key.equals(KeyString.builder().add(id, false).build());
    }
}
