package io.ostraka.lab.input;

import io.ostraka.router.target.JoinFilters;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Translates reads of a database's views into aggregations on their collections.
 *
 * @param options the options of each view, by name, as {@code listCollections} returns them
 */
@NullMarked
public record Views(Map<String, BsonDocument> options) {
    public static final Views NONE = new Views(Map.of());

    record Read(String collection, BsonDocument body) {}

    /** Reads the entries that {@code listCollections} returns for views. */
    public static Views of(Iterable<BsonDocument> listed) {
        Map<String, BsonDocument> options = new HashMap<>();
        listed.forEach(view -> options.put(view.getString("name").getValue(), view.getDocument("options")));
        return new Views(options);
    }

    boolean anyReads(String collection) {
        return options.values().stream()
                .anyMatch(view -> view.getString("viewOn").getValue().equals(collection)
                        || JoinFilters.of("", view.getArray("pipeline", new BsonArray())).stream()
                                .anyMatch(join -> join.collection().equals(collection)));
    }

    /** Returns the equivalent of a read command on the underlying collection. Other names are left as they are. */
    Read resolve(String name, BsonDocument command) {
        BsonDocument view = options.get(name);
        if (view == null) {
            return new Read(name, command);
        }
        BsonArray stages = command.getArray("pipeline", new BsonArray()).clone();
        if (command.get("filter", command.get("query")) instanceof BsonDocument filter) {
            stages.add(new BsonDocument("$match", filter));
        }
        if (command.get("sort") instanceof BsonDocument sort && !sort.isEmpty()) {
            stages.add(new BsonDocument("$sort", sort));
        }
        // A view does not inherit its collection's collation.
        BsonDocument collation = view.getDocument("collation", BsonDocument.parse("{locale: 'simple'}"));
        Set<String> visited = new HashSet<>();
        String source = name;
        for (; view != null; view = options.get(source)) {
            if (!visited.add(source)) {
                throw new IllegalArgumentException("the view " + source + " is defined on itself");
            }
            stages.addAll(0, view.getArray("pipeline", new BsonArray()));
            source = view.getString("viewOn").getValue();
        }
        return new Read(source, new BsonDocument("pipeline", stages).append("collation", collation));
    }
}
