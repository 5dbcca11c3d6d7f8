package io.ostraka.query.stage;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Views;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.projection.Projector;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sets one path of a row or a document. Values on the path that are not documents are replaced. */
@NullMarked
public final class FieldSetter {
    private final FieldPath path;
    private final int slot;

    public FieldSetter(FieldPath path, Slots slots) {
        this.path = path;
        this.slot = slots.of(path.first());
    }

    public void set(PipelineRow row, RawCursor value) {
        if (path.length() == 1) {
            row.set(slot, value);
            return;
        }
        if (setSharing(row, value, 0)) {
            return;
        }
        RawCursor field = row.find(slot);
        RawDocument old = field != null && field.isDocument() ? field.document() : RawDocument.EMPTY;
        RawDocument below = replace(old, path, 1, value.valueSize(), builder -> builder.value(path.last(), value));
        row.set(slot, new RawBuilder(below.size() + 8).put("", below).buildValue());
    }

    /**
     * Sets a dotted path, or removes it if the value is null, without copying the large values that the row shares with others.
     *
     * @param replacedBytes the size of the old value, or 0 if it is unknown
     * @return false if the row is unchanged, because the top-level field must be encoded
     */
    public boolean setSharing(PipelineRow row, @Nullable RawCursor value, long replacedBytes) {
        if (!row.sharesValues()) {
            return false;
        }
        long siblingBytes = row.sizeOf(slot) - replacedBytes;
        if (siblingBytes < Views.LARGE_BYTES
                || (value != null && !Views.keepsBytes(value))
                || !(row.get(slot) instanceof BsonDocument old)) {
            return false;
        }
        BsonDocument changed = copyWith(old, 1, value == null ? null : Views.of(value), siblingBytes);
        if (changed != null) {
            row.set(slot, changed, siblingBytes + (value == null ? 0 : value.valueSize()));
        }
        return changed != null;
    }

    /** Copies the documents on the path. Even a small one is worth decoding, because encoding it would encode the outer ones. */
    private @Nullable BsonDocument copyWith(
            BsonDocument level, int part, @Nullable BsonValue value, long siblingBytes) {
        BsonDocument copy = Views.shallowCopy(level, part == 1 ? 0 : siblingBytes);
        if (copy == null) {
            return null;
        }
        String name = path.part(part);
        if (part < path.length() - 1) {
            BsonDocument old = copy.get(name) instanceof BsonDocument inner ? inner : new BsonDocument();
            BsonDocument below = copyWith(old, part + 1, value, siblingBytes);
            return below == null ? null : copy.append(name, below);
        }
        if (value == null) {
            copy.remove(name);
            return copy;
        }
        return copy.append(name, value);
    }

    /** Sets a path to an array. */
    public static RawDocument set(RawDocument document, FieldPath path, RawDocument array) {
        return replace(document, path, 0, array.size(), builder -> builder.putArray(path.last(), array));
    }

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
