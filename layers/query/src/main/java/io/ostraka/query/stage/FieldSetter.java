package io.ostraka.query.stage;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.projection.Projector;
import io.ostraka.query.run.RunContext;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Sets one field of a document. */
@NullMarked
public final class FieldSetter {
    private FieldSetter() {}

    /** Sets a path to an array. Values on the path that are not documents are replaced. */
    public static RawDocument set(RawDocument document, FieldPath path, RawDocument array) {
        return replace(document, path, 0, array.size(), builder -> builder.putArray(path.last(), array));
    }

    /** Sets a path to a value. Values on the path that are not documents are replaced. */
    public static RawDocument set(RawDocument document, FieldPath path, BsonValue value) {
        return replace(document, path, 0, 0, builder -> builder.put(path.last(), value));
    }

    private static RawDocument replace(
            RawDocument level, FieldPath path, int part, int extraBytes, Consumer<RawBuilder> leaf) {
        RawBuilder builder = new RawBuilder(level.size() + extraBytes + 32);
        RawDocument below = RawDocument.EMPTY;
        RawCursor field = level.cursor();
        while (field.next()) {
            if (field.nameEquals(path.part(part))) {
                below = field.isDocument() ? field.document() : below;
                break;
            }
            builder.element(field);
        }
        if (part == path.length() - 1) {
            leaf.accept(builder);
        } else {
            builder.put(path.part(part), replace(below, path, part + 1, extraBytes, leaf));
        }
        while (field.next()) {
            if (!field.nameEquals(path.part(part))) {
                builder.element(field);
            }
        }
        return builder.build().withMetadata(level.metadata());
    }

    /** Sets a path as {@code $addFields} does: in every element of an array on the path. */
    public static RawDocument addField(RawDocument document, FieldPath path, BsonValue value, RunContext context) {
        if (path.length() == 1) {
            return set(document, path, value);
        }
        BsonDocument fields = new BsonDocument(path.text(), new BsonDocument("$literal", value));
        Projection adding = Projection.parseAddFields("$addFields", fields, Variables.NONE);
        return Projector.of(adding, Filter.And.EVERYTHING, context).apply(document);
    }
}
