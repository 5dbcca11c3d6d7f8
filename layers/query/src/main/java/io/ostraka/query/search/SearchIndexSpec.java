package io.ostraka.query.search;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * A search index as it is stored in its collection's options, which take it to every shard and backup.
 *
 * @param version the number of updates of the definition
 * @param synonymDatabase the database in which the author of the definition was allowed to read its synonym collections
 */
@NullMarked
public record SearchIndexSpec(
        String id, String name, String type, BsonDocument definition, int version, Optional<String> synonymDatabase) {
    /** The collection option. Clients do not see it. */
    public static final String OPTION = "searchIndexes";

    public static final String TEXT = "search";
    public static final String VECTOR = "vectorSearch";

    private static final int ID_LENGTH = 24;

    public static List<SearchIndexSpec> allIn(BsonDocument options) {
        return options.getArray(OPTION, new BsonArray()).stream()
                .map(stored -> of(stored.asDocument()))
                .toList();
    }

    /** Reverses {@link #toBson}. */
    public static SearchIndexSpec of(BsonDocument stored) {
        String name = stored.getString("name").getValue();
        return new SearchIndexSpec(
                stored.containsKey("id") ? stored.getString("id").getValue() : idFrom(name),
                name,
                stored.getString("type").getValue(),
                stored.getDocument("definition"),
                stored.getInt32("version").getValue(),
                Optional.ofNullable(stored.get("synonymDatabase"))
                        .map(database -> database.asString().getValue()));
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

    /** Omits an ID that derives from the name alone, as all do in data format 7. */
    public BsonDocument toBson() {
        BsonDocument stored = new BsonDocument("name", new BsonString(name))
                .append("type", new BsonString(type))
                .append("definition", definition)
                .append("version", new BsonInt32(version));
        if (!id.equals(idFrom(name))) {
            stored.put("id", new BsonString(id));
        }
        synonymDatabase.ifPresent(database -> stored.put("synonymDatabase", new BsonString(database)));
        return stored;
    }

    static String idFrom(String seed) {
        return UUID.nameUUIDFromBytes(seed.getBytes(StandardCharsets.UTF_8))
                .toString()
                .replace("-", "")
                .substring(0, ID_LENGTH);
    }

    /** Whether this is an earlier definition of the same index. */
    public boolean precedes(SearchIndexSpec other) {
        return id.equals(other.id) && version < other.version;
    }

    boolean hasDefinitionOf(SearchIndexSpec other) {
        return type.equals(other.type)
                && definition.equals(other.definition)
                && synonymDatabase.equals(other.synonymDatabase);
    }

    /** Parses the definition, or throws BadValue. */
    public Mappings mappings() {
        return DefinitionParser.parse(type.equals(VECTOR), definition);
    }
}
