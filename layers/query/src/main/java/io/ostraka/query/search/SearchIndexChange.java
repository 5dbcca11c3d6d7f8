package io.ostraka.query.search;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.placement.Namespace;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** The effect of {@code createSearchIndexes}, {@code updateSearchIndex} or {@code dropSearchIndex} on a collection's options. */
@NullMarked
public record SearchIndexChange(Namespace namespace, BsonDocument command) {
    public static final String CREATE = "createSearchIndexes";
    public static final String UPDATE = "updateSearchIndex";
    public static final String DROP = "dropSearchIndex";

    private static final int MAX_INDEXES = 64;

    public static boolean isOne(BsonDocument command) {
        return List.of(CREATE, UPDATE, DROP).contains(command.getFirstKey());
    }

    /** Throws unless every member can maintain a search index. */
    public static void checkFormat(int version) {
        if (!DataFormat.SEARCH_INDEXES.isAllowedIn(version)) {
            throw ErrorCode.SEARCH_NOT_ENABLED.because(
                    "Search indexes need data format %d. Upgrade all processes, then run setFeatureCompatibilityVersion.",
                    DataFormat.SEARCH_INDEXES.since());
        }
    }

    /** Returns the new options. Throws IndexAlreadyExists, IndexNotFound, BadValue or CannotCreateIndex. */
    public BsonDocument applyTo(BsonDocument options) {
        List<SearchIndexSpec> indexes = new ArrayList<>(SearchIndexSpec.allIn(options));
        switch (command.getFirstKey()) {
            case CREATE -> created().forEach(index -> add(index, indexes));
            case UPDATE -> {
                SearchIndexSpec old = selected(indexes);
                SearchIndexSpec updated = validated(
                        old.name(),
                        arguments().choice("type", old.type(), List.of(old.type())),
                        arguments(),
                        old.version() + 1);
                indexes.set(indexes.indexOf(old), updated.definition().equals(old.definition()) ? old : updated);
            }
            default -> indexes.remove(selected(indexes));
        }
        if (options.containsKey("timeseries")
                || namespace.isSystem()
                || List.of("admin", "config", "local").contains(namespace.database())) {
            throw ErrorCode.CANNOT_CREATE_INDEX.because(
                    "%s cannot have a search index: it is a time series or an internal collection", namespace);
        }
        return SearchIndexSpec.replaceIn(options, indexes);
    }

    /** Returns the reply of the command after it has succeeded. */
    public BsonDocument reply() {
        return !command.getFirstKey().equals(CREATE)
                ? new BsonDocument()
                : new BsonDocument(
                        "indexesCreated",
                        new BsonArray(created().stream()
                                .map(index -> new BsonDocument("id", new BsonString(index.id()))
                                        .append("name", new BsonString(index.name())))
                                .toList()));
    }

    private SearchOptions arguments() {
        return new SearchOptions(command.getFirstKey(), command);
    }

    private List<SearchIndexSpec> created() {
        return arguments().objects("indexes").stream()
                .map(index -> index.only("name", "type", "definition"))
                .map(index -> validated(
                        index.has("name") ? index.string("name") : "default",
                        index.choice(
                                "type", SearchIndexSpec.TEXT, List.of(SearchIndexSpec.TEXT, SearchIndexSpec.VECTOR)),
                        index,
                        0))
                .toList();
    }

    private static SearchIndexSpec validated(String name, String type, SearchOptions source, int version) {
        if (name.isEmpty()) {
            throw source.invalid("name", "must not be empty");
        }
        if (!(source.value("definition") instanceof BsonDocument definition)) {
            throw source.invalid("definition", "must be an object");
        }
        SearchIndexSpec index = new SearchIndexSpec(name, type, definition, version);
        var _ = index.mappings();
        return index;
    }

    private void add(SearchIndexSpec index, List<SearchIndexSpec> indexes) {
        if (indexes.stream().anyMatch(other -> other.name().equals(index.name()))) {
            throw ErrorCode.INDEX_ALREADY_EXISTS.because(
                    "Search index '%s' already exists on %s. Use updateSearchIndex to change it.",
                    index.name(), namespace);
        }
        if (indexes.size() == MAX_INDEXES) {
            throw ErrorCode.CANNOT_CREATE_INDEX.because(
                    "%s can have at most %d search indexes", namespace, MAX_INDEXES);
        }
        indexes.add(index);
    }

    private SearchIndexSpec selected(List<SearchIndexSpec> indexes) {
        SearchIndexSelector selector = SearchIndexSelector.parse(arguments());
        String wanted =
                selector.name().or(selector::id).orElseThrow(() -> arguments().invalid("name", "or 'id' is required"));
        return indexes.stream().filter(selector::selects).findFirst().orElseThrow(() -> notFound(wanted, namespace));
    }

    public static CommandException notFound(String name, Namespace namespace) {
        return ErrorCode.INDEX_NOT_FOUND.because("Search index '%s' does not exist on %s", name, namespace);
    }
}
