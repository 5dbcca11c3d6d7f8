package io.ostraka.undo.moment;

import static io.ostraka.sync.client.Bsons.doc;

import io.ostraka.sync.client.Bsons;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.jspecify.annotations.NullMarked;

/** Translates a filter on documents into one on their change events. */
@NullMarked
final class EventFilter {
    private static final Set<String> LOGICAL = Set.of("$and", "$or", "$nor");

    private EventFilter() {}

    /** Returns empty if the filter has an operator on the whole document, such as {@code $expr}. */
    static Optional<BsonDocument> of(BsonDocument filter) {
        if (!hasOnlyPaths(filter)) {
            return Optional.empty();
        }
        // Without a pre-image, a delete reveals only its shard key and _id.
        List<BsonDocument> deleted =
                new ArrayList<>(List.of(doc("operationType", "delete", "fullDocumentBeforeChange", BsonNull.VALUE)));
        filter.forEach((field, condition) -> {
            if (!LOGICAL.contains(field)) {
                deleted.add(doc(
                        "$or",
                        List.of(
                                doc("documentKey." + field, condition),
                                doc("documentKey." + field, doc("$exists", false)))));
            }
        });
        return Optional.of(doc(
                "$or",
                List.of(
                        image("fullDocument", filter),
                        image("fullDocumentBeforeChange", filter),
                        doc("$and", deleted))));
    }

    private static boolean hasOnlyPaths(BsonDocument filter) {
        return filter.keySet().stream()
                .allMatch(field -> LOGICAL.contains(field)
                        ? Bsons.documents(filter, field).stream().allMatch(EventFilter::hasOnlyPaths)
                        : !field.startsWith("$"));
    }

    private static BsonDocument image(String field, BsonDocument filter) {
        return Bsons.merge(doc(field, doc("$type", "object")), prefixed(field + ".", filter));
    }

    private static BsonDocument prefixed(String prefix, BsonDocument filter) {
        BsonDocument result = doc();
        filter.forEach((field, condition) -> result.putAll(
                LOGICAL.contains(field)
                        ? doc(
                                field,
                                Bsons.documents(filter, field).stream()
                                        .map(branch -> prefixed(prefix, branch))
                                        .toList())
                        : doc(prefix + field, condition)));
        return result;
    }
}
