package io.ostraka.command.request.catalog;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * A command that creates, updates or drops search indexes.
 *
 * @param command its name and own fields, which are validated against the collection
 */
@NullMarked
public record SearchIndexRequest(Namespace namespace, BsonDocument command) {
    public static SearchIndexRequest parseCreate(Fields fields) {
        SearchIndexRequest request = parse(fields);
        request.command.put(
                "indexes",
                new BsonArray(fields.requiredDocuments("indexes").stream()
                        .map(RawDocument::toBson)
                        .toList()));
        return request;
    }

    public static SearchIndexRequest parseUpdate(Fields fields) {
        SearchIndexRequest request = parse(fields, "name", "id", "type");
        request.command.put("definition", fields.requiredDocument("definition").toBson());
        return request;
    }

    public static SearchIndexRequest parseDrop(Fields fields) {
        return parse(fields, "name", "id");
    }

    /** Returns the synonym collections that the definitions name, whether or not the definitions are valid. */
    public List<String> synonymCollections() {
        Stream<BsonValue> indexes = command.containsKey("indexes") ? children(command, "indexes") : Stream.of(command);
        return indexes.flatMap(index -> children(index, "definition"))
                .flatMap(definition -> children(definition, "synonyms"))
                .flatMap(mapping -> children(mapping, "source"))
                .flatMap(source -> children(source, "collection"))
                .filter(BsonValue::isString)
                .map(name -> name.asString().getValue())
                .toList();
    }

    private static Stream<BsonValue> children(BsonValue parent, String name) {
        BsonValue child = parent instanceof BsonDocument document ? document.get(name) : null;
        return child instanceof BsonArray array ? array.stream() : Stream.ofNullable(child);
    }

    private static SearchIndexRequest parse(Fields fields, String... strings) {
        BsonDocument command = new BsonDocument(fields.body().firstName(), fields.own());
        for (String name : strings) {
            fields.string(name).ifPresent(value -> command.put(name, new BsonString(value)));
        }
        return new SearchIndexRequest(new Namespace(fields.database(), fields.collection()), command);
    }
}
