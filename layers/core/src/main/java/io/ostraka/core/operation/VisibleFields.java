package io.ostraka.core.operation;

import java.util.Set;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * The top-level fields of a collection that a view shows unchanged. The order of results may depend only on these.
 *
 * @param only whether {@code names} lists the visible fields, rather than the hidden ones
 */
@NullMarked
public record VisibleFields(boolean only, Set<String> names) {
    public static final VisibleFields NONE = new VisibleFields(true, Set.of());

    public VisibleFields {
        names = Set.copyOf(names);
    }

    public static VisibleFields parse(BsonDocument encoded) {
        return new VisibleFields(
                encoded.containsKey("only"),
                encoded.getArray(encoded.getFirstKey()).stream()
                        .map(name -> name.asString().getValue())
                        .collect(Collectors.toSet()));
    }

    public BsonDocument toBson() {
        return new BsonDocument(
                only ? "only" : "except",
                new BsonArray(names.stream().sorted().map(BsonString::new).toList()));
    }

    public boolean contains(String field) {
        return names.contains(field) == only;
    }
}
