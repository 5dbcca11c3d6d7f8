package io.ostraka.query.projection;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.filter.ArrayPosition;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.run.RunContext;
import org.jspecify.annotations.NullMarked;

/** Reduces the first array on the path of {@code "a.$"} to the element that the query matched. Thread-safe. */
@NullMarked
final class PositionalProjection {
    private final FieldPath path;
    private final ArrayPosition position;

    PositionalProjection(FieldPath path, Filter filter, RunContext context) {
        this.path = path;
        this.position = ArrayPosition.of(filter, path, context);
    }

    RawDocument narrow(RawDocument document) {
        return narrow(document, 0, document).withMetadata(document.metadata());
    }

    private RawDocument narrow(RawDocument document, int part, RawDocument root) {
        RawBuilder out = new RawBuilder(document.size());
        for (RawCursor field = document.cursor(); field.next(); ) {
            boolean onPath = part < path.length() && field.nameEquals(path.part(part));
            if (onPath && field.isArray()) {
                out.openArray(field.name())
                        .value("0", matchedElement(field.document(), part, root))
                        .close();
            } else if (onPath && field.isDocument()) {
                out.put(field.name(), narrow(field.document(), part + 1, root));
            } else {
                out.element(field);
            }
        }
        return out.build();
    }

    private RawCursor matchedElement(RawDocument array, int part, RawDocument root) {
        int at = position.in(root);
        if (at < 0) {
            throw ErrorCode.POSITIONAL_WITHOUT_MATCH.because(
                    "Executor error during find command :: caused by :: positional operator '.$' couldn't find a"
                            + " matching element in the array");
        }
        RawCursor element = array.find(Integer.toString(at));
        if (element == null || (part + 1 < path.length() && !element.isDocument() && !element.isArray())) {
            throw ErrorCode.location(51247, "positional operator '.$' element mismatch");
        }
        return element;
    }
}
