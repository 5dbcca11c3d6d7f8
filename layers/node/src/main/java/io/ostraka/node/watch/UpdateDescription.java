package io.ostraka.node.watch;

import io.ostraka.core.bson.FieldLookup;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.change.UpdatedPaths;
import java.util.Objects;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Builds the {@code updateDescription} of a change event from {@link UpdatedPaths} and the updated document. */
@NullMarked
final class UpdateDescription {
    private final BsonDocument ambiguous = new BsonDocument();

    private final FieldLookup fields;

    private UpdateDescription(RawDocument after) {
        fields = new FieldLookup(after);
    }

    static RawDocument of(BsonDocument paths, RawDocument after, boolean expanded) {
        return new UpdateDescription(after).build(paths, after, expanded);
    }

    private RawDocument build(BsonDocument paths, RawDocument after, boolean expanded) {
        RawBuilder description = new RawBuilder(256).openDocument("updatedFields");
        for (BsonValue path : paths.getArray(UpdatedPaths.UPDATED)) {
            description.value(dotted(path.asArray()), valueAt(after, path.asArray()));
        }
        BsonArray removed = new BsonArray();
        for (BsonValue path : paths.getArray(UpdatedPaths.REMOVED)) {
            removed.add(new BsonString(dotted(path.asArray())));
        }
        BsonArray truncated = new BsonArray();
        for (BsonValue path : paths.getArray(UpdatedPaths.TRUNCATED)) {
            int size = valueAt(after, path.asArray()).document().count();
            truncated.add(new BsonDocument("field", new BsonString(dotted(path.asArray())))
                    .append("newSize", new BsonInt32(size)));
        }
        description.close().put("removedFields", removed).put("truncatedArrays", truncated);
        if (expanded) {
            description.put("disambiguatedPaths", ambiguous);
        }
        return description.build();
    }

    /** Joins the parts, and records the path if a reader could not split the result again. */
    private String dotted(BsonArray path) {
        String dotted = path.stream().map(UpdatedPaths::text).collect(Collectors.joining("."));
        for (int i = 0; i < path.size(); i++) {
            if (path.get(i) instanceof BsonString name
                    && (name.getValue().contains(".") || (i > 0 && FieldNames.isNumber(name.getValue())))) {
                ambiguous.put(dotted, path);
            }
        }
        return dotted;
    }

    private RawCursor valueAt(RawDocument document, BsonArray path) {
        RawCursor value = child(document, path.getFirst());
        for (BsonValue part : path.subList(1, path.size())) {
            value = child(value.document(), part);
        }
        return value;
    }

    private RawCursor child(RawDocument parent, BsonValue part) {
        if (part.isString()) {
            return Objects.requireNonNull(fields.find(parent, part.asString().getValue()));
        }
        return fields.element(parent, part.asInt32().getValue());
    }
}
