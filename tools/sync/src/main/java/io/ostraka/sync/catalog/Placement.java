package io.ostraka.sync.catalog;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.documents;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.sync.client.Bsons;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** How a collection is sharded, in the form of an entry of the lab's plan. An empty document means unsharded. */
@NullMarked
public record Placement(BsonDocument fields) {
    public static final Placement UNSHARDED = new Placement(doc());

    /** The field is a boolean, or a document that names a zone. */
    static final String GLOBAL_UNIQUE = "globalUniqueIndexes";

    /** Returns the value with which unique indexes become global by themselves, if they do. */
    Optional<BsonValue> globalUniqueIndexes() {
        return Optional.ofNullable(fields.get(GLOBAL_UNIQUE))
                .filter(value -> value.isDocument() || flag(fields, GLOBAL_UNIQUE));
    }

    public boolean isSharded() {
        return !key().isEmpty();
    }

    public BsonDocument key() {
        return fields.getDocument("key", doc());
    }

    /** Returns the zone ranges, each with {@code zone}, {@code min} and {@code max}. */
    public List<BsonDocument> zones() {
        return documents(fields, "zones");
    }

    /** Returns the collection that this one is colocated with, or the empty string. */
    public String parent() {
        return text(fields, "colocateWith");
    }

    public boolean needsOstraka() {
        return !parent().isEmpty()
                || globalUniqueIndexes().isPresent()
                || !documents(fields, "globalIndexes").isEmpty();
    }

    public boolean hasSameKey(Placement other) {
        return Indexes.sameKey(key(), other.key());
    }

    /** Whether the index starts with the fields of the shard key. */
    public boolean isPrefixOf(BsonDocument index) {
        return isSharded()
                && index.getDocument("key").keySet().stream()
                        .limit(key().size())
                        .toList()
                        .equals(List.copyOf(key().keySet()));
    }

    /** Returns whether a listed index can serve as the shard key's index. */
    boolean isSupportedBy(BsonDocument index) {
        return isPrefixOf(index)
                && Indexes.canSupportKey(index)
                && !flag(index, "hidden")
                && key().keySet().stream()
                        .allMatch(field -> Bsons.equivalent(
                                key().get(field), index.getDocument("key").get(field)));
    }

    /** Returns whether a listed index is unique although equal values can be on different shards. */
    public boolean conflictsWith(BsonDocument index) {
        return isSharded() && flag(index, "unique") && (!isPrefixOf(index) || index.containsKey("collation"));
    }
}
