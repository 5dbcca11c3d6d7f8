package io.ostraka.query.search;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * A search index as it is stored in its collection's options, which take it to every shard and backup.
 *
 * @param version the number of updates of the definition
 */
@NullMarked
public record SearchIndexSpec(String name, String type, BsonDocument definition, int version) {
    /** The collection option. Clients do not see it. */
    public static final String OPTION = "searchIndexes";

    public static final String TEXT = "search";
    public static final String VECTOR = "vectorSearch";

    public static List<SearchIndexSpec> allIn(BsonDocument options) {
        return options.getArray(OPTION, new BsonArray()).stream()
                .map(BsonValue::asDocument)
                .map(stored -> new SearchIndexSpec(
                        stored.getString("name").getValue(),
                        stored.getString("type").getValue(),
                        stored.getDocument("definition"),
                        stored.getInt32("version").getValue()))
                .toList();
    }

    /** Returns a copy of a collection's options with exactly these search indexes. */
    public static BsonDocument replaceIn(BsonDocument options, List<SearchIndexSpec> indexes) {
        BsonDocument changed = new BsonDocument();
        changed.putAll(options);
        changed.remove(OPTION);
        return indexes.isEmpty()
                ? changed
                : changed.append(
                        OPTION,
                        new BsonArray(
                                indexes.stream().map(SearchIndexSpec::toBson).toList()));
    }

    public BsonDocument toBson() {
        return new BsonDocument("name", new BsonString(name))
                .append("type", new BsonString(type))
                .append("definition", definition)
                .append("version", new BsonInt32(version));
    }

    /** Derives the ID from the name, so that all shards agree on it. */
    public String id() {
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8))
                .toString()
                .replace("-", "")
                .substring(0, 24);
    }

    /** Parses the definition, or throws BadValue. */
    public Mappings mappings() {
        return new Mappings(type.equals(VECTOR), definition);
    }
}
