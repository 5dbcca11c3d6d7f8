package io.ostraka.lab.input;

import io.ostraka.core.placement.Namespace;
import java.util.List;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Reads colocation groups from {@code config.collections}. */
@NullMarked
public final class ColocatedCollections {
    private ColocatedCollections() {}

    /** Returns the sorted namespaces of a collection's group, or none if it is alone. {@code find} takes a filter. */
    public static List<String> of(Namespace namespace, Function<Document, List<BsonDocument>> find) {
        List<String> members = find.apply(new Document("_id", namespace.toString())).stream()
                .filter(stored -> stored.isDocument("colocation"))
                .map(stored -> stored.getDocument("colocation").getObjectId("group"))
                .flatMap(group -> find.apply(new Document("colocation.group", group)).stream())
                .map(member -> member.getString("_id").getValue())
                .sorted()
                .toList();
        return members.size() > 1 ? members : List.of();
    }
}
