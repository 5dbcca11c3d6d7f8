package io.ostraka.command.transaction;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.GlobalIndexEntry;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;

/** The changes to one global index that a statement requires. The router applies them in the same transaction. */
@NullMarked
public record EntryChanges(GlobalIndex index, List<Change> changes) {
    /** The changes of one statement are applied in this order. */
    public enum Kind {
        REMOVE,
        ADD,
        /** Adds the entry, or refreshes the one that its document already has. */
        ENSURE
    }

    /**
     * The change of one entry.
     *
     * @param key the index key, for a DuplicateKey error; empty in a removal
     * @param position the position of the statement or inserted document in its command
     */
    public record Change(Kind kind, GlobalIndexEntry entry, KeyString key, int position) {
        private static final int FIXED_BYTES = 170;

        /** Returns about the encoded size. */
        public int bytes() {
            return bytes(entry.shardKey().getData(), key);
        }

        public static int bytes(byte[] shardKey, KeyString key) {
            return FIXED_BYTES + shardKey.length + key.bytes().length + key.typeBits().length;
        }
    }

    static List<EntryChanges> parseAll(RawDocument holder) {
        return elements(holder, GlobalIndex.FIELD).stream()
                .map(each -> new EntryChanges(
                        GlobalIndex.parse(each.get("index").asDocument()),
                        elements(each, "changes").stream()
                                .map(change -> new Change(
                                        Kind.valueOf(change.find("op").string()),
                                        GlobalIndexEntry.parse(change),
                                        new KeyString(
                                                change.get("key").asBinary().getData(),
                                                change.get("types").asBinary().getData()),
                                        change.find("at").int32()))
                                .toList()))
                .toList();
    }

    static void putAll(RawBuilder holder, List<EntryChanges> all) {
        if (all.isEmpty()) {
            return;
        }
        holder.openArray(GlobalIndex.FIELD);
        for (int i = 0; i < all.size(); i++) {
            holder.openDocument(Integer.toString(i))
                    .put("index", RawDocument.of(all.get(i).index.toBson()))
                    .openArray("changes");
            int count = 0;
            for (Change change : all.get(i).changes) {
                holder.openDocument(Integer.toString(count++))
                        .elements(change.entry.withAllFields())
                        .put("op", change.kind.name())
                        .put("key", new BsonBinary(change.key.bytes()))
                        .put("types", new BsonBinary(change.key.typeBits()))
                        .put("at", change.position)
                        .close();
            }
            holder.close().close();
        }
        holder.close();
    }

    private static List<RawDocument> elements(RawDocument holder, String field) {
        List<RawDocument> elements = new ArrayList<>();
        RawCursor array = holder.find(field);
        if (array != null) {
            for (RawCursor each = array.document().cursor(); each.next(); ) {
                elements.add(each.document());
            }
        }
        return elements;
    }
}
