package io.ostraka.query.search;

import java.util.Optional;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Selects search indexes by name, by ID, or all of them. */
@NullMarked
public record SearchIndexSelector(Optional<String> name, Optional<String> id) {
    /** Parses the argument of {@code $listSearchIndexes}. */
    public static SearchIndexSelector ofListing(BsonValue argument) {
        return parse(new SearchOptions("$listSearchIndexes", argument).only("name", "id"));
    }

    static SearchIndexSelector parse(SearchOptions options) {
        if (options.has("name") && options.has("id")) {
            throw options.invalid("id", "cannot be combined with 'name'");
        }
        return new SearchIndexSelector(
                Optional.of("name").filter(options::has).map(options::string),
                Optional.of("id").filter(options::has).map(options::string));
    }

    public boolean selects(SearchIndexSpec index) {
        return name.map(index.name()::equals).orElse(true)
                && id.map(index.id()::equals).orElse(true);
    }
}
