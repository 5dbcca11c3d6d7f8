package io.ostraka.node.catalog;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.search.SearchIndexSpec;
import java.util.List;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Collection options and index specifications in the form that clients see and compare. */
@NullMarked
public final class ListedOptions {
    /** The only collation version that MongoDB accepts in a dump. The catalog keeps the actual ICU version. */
    private static final BsonString COLLATION_VERSION = new BsonString("57.1");

    private ListedOptions() {}

    /** Returns a copy of stored options or of an index specification that MongoDB can restore. */
    public static BsonDocument of(BsonDocument stored) {
        BsonDocument listed = new BsonDocument();
        listed.putAll(stored);
        listed.remove(SearchIndexSpec.OPTION);
        listed.remove(IndexDefinition.SECONDARY);
        if (stored.get("collation") instanceof BsonDocument collation) {
            BsonDocument portable = new BsonDocument();
            portable.putAll(collation);
            listed.put("collation", portable.append("version", COLLATION_VERSION));
        }
        if (stored.containsKey("capped") && stored.get("max") instanceof BsonNumber max && max.longValue() <= 0) {
            listed.put("max", new BsonInt32(Integer.MAX_VALUE));
        }
        return listed;
    }

    /** Returns the specification of an index as MongoDB can create it. */
    public static RawDocument of(IndexDefinition index) {
        return RawDocument.of(of(index.toDocument().toBson()));
    }

    /** Returns the specifications of the indexes that are ready. */
    public static List<RawDocument> indexes(ReadableCollection entry) {
        return entry.listedIndexes().stream()
                .filter(IndexEntry::isReady)
                .map(index -> index(entry, index))
                .toList();
    }

    private static RawDocument index(ReadableCollection entry, IndexEntry index) {
        if (!entry.isClustered() || !index.definition().isId()) {
            return of(index.definition());
        }
        BsonDocument clustered =
                entry.options().getDocument("clusteredIndex").clone().append("clustered", BsonBoolean.TRUE);
        if (entry.options().get("collation") instanceof BsonDocument collation) {
            clustered.put("collation", collation);
        }
        if (entry.options().get("expireAfterSeconds") instanceof BsonNumber seconds) {
            clustered.put("expireAfterSeconds", new BsonInt32(seconds.intValue()));
        }
        return RawDocument.of(of(clustered));
    }

    /** Returns a copy in which the validation level and action are explicit. */
    public static BsonDocument withValidationDefaults(BsonDocument options) {
        BsonDocument explicit = options.clone();
        explicit.putIfAbsent("validationLevel", new BsonString("strict"));
        explicit.putIfAbsent("validationAction", new BsonString("error"));
        return explicit;
    }

    /** Returns whether two sets of collection options have the same effect. */
    public static boolean areEquivalent(BsonDocument one, BsonDocument other) {
        BsonDocument first = withValidationDefaults(of(one));
        BsonDocument second = withValidationDefaults(of(other));
        return first.keySet().equals(second.keySet())
                && first.entrySet().stream()
                        .allMatch(option -> option.getValue().equals(second.get(option.getKey()))
                                || ValueOrder.ORDER.compare(option.getValue(), second.get(option.getKey())) == 0);
    }
}
