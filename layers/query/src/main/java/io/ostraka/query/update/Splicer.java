package io.ostraka.query.update;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.path.FieldPath;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Applies an update operator to a large document by copying the bytes around the one value that it changes. It declines any other
 * change, which {@link Updater} then makes on decoded fields. Single-use.
 */
@NullMarked
final class Splicer {
    private final RawDocument document;
    private final Update.Change change;
    private final Modifying modifying;
    private final UpdateMemory memory;

    /** The documents and arrays around the value, whose lengths change with it. */
    private final List<RawDocument> parents = new ArrayList<>();

    /** The change's path must have no positional parts. */
    Splicer(RawDocument document, Update.Change change, Modifying modifying, UpdateMemory memory) {
        this.document = document;
        this.change = change;
        this.modifying = modifying;
        this.memory = memory;
    }

    /** Returns the changed document, or empty to decline. Errors name only the end of the path. */
    Optional<RawDocument> apply() {
        return change.modifier() instanceof Modifier.Rename ? Optional.empty() : descend(document, false, 0);
    }

    private Optional<RawDocument> descend(RawDocument parent, boolean isArray, int part) {
        parents.add(parent);
        FieldPath path = change.path();
        RawCursor field = isArray ? elementAt(parent, Place.position(path, part)) : parent.find(path.part(part));
        if (field == null) {
            return isArray ? Optional.empty() : Optional.of(append(RawDocument.of(modify(new BsonDocument(), part))));
        }
        if (part + 1 < path.length()) {
            return field.isDocument() || field.isArray()
                    ? descend(field.document(), field.isArray(), part + 1)
                    : Optional.empty();
        }
        if (field.isArray()
                && change.modifier() instanceof Modifier.Push push
                && push.position().isEmpty()
                && push.slice().isEmpty()
                && push.sort().isEmpty()) {
            return Optional.of(push(field.document(), push.values()));
        }
        return field.valueSize() > MemoryAccount.EXEMPT_BYTES ? Optional.empty() : Optional.of(replace(field, isArray));
    }

    private static @Nullable RawCursor elementAt(RawDocument array, int position) {
        RawCursor element = array.cursor();
        for (int at = 0; element.next(); at++) {
            if (at == position) {
                return element;
            }
        }
        return null;
    }

    /** Applies the operator to a stand-in for the last parent. */
    private BsonDocument modify(BsonDocument parent, int firstPart) {
        FieldPath path = change.path();
        String rest =
                IntStream.range(firstPart, path.length()).mapToObj(path::part).collect(Collectors.joining("."));
        modifying.apply(change.modifier(), new Place(parent, FieldPath.of(rest), memory), parent);
        return parent;
    }

    private RawDocument replace(RawCursor field, boolean inArray) {
        String name = change.path().last();
        BsonValue value = modify(
                        new BsonDocument(name, field.value()), change.path().length() - 1)
                .get(name);
        RawBuilder element = new RawBuilder();
        if (value != null || inArray) {
            element.put(field.name(), value == null ? BsonNull.VALUE : value);
        }
        return splice(field.elementOffset(), field.elementSize(), element.buildShortLived());
    }

    private RawDocument push(RawDocument array, List<BsonValue> values) {
        parents.add(array);
        RawBuilder elements = new RawBuilder();
        int position = array.count();
        for (BsonValue value : values) {
            elements.put(Integer.toString(position++), value);
        }
        return append(elements.buildShortLived());
    }

    private RawDocument append(RawDocument elements) {
        return splice(parents.getLast().offset() + parents.getLast().size() - 1, 0, elements);
    }

    /** Replaces bytes of the last parent, at an offset in the document's array, with the elements of another document. */
    private RawDocument splice(int offset, int removed, RawDocument elements) {
        int added = elements.size() - RawDocument.EMPTY.size();
        int before = offset - document.offset();
        Updater.checkSize((long) document.size() + added - removed);
        ByteBuffer result = ByteBuffer.allocate(document.size() + added - removed)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(document.array(), document.offset(), before)
                .put(elements.array(), elements.offset() + Integer.BYTES, added)
                .put(document.array(), offset + removed, document.size() - before - removed);
        for (RawDocument parent : parents) {
            result.putInt(parent.offset() - document.offset(), parent.size() + added - removed);
        }
        return RawDocument.of(result.array());
    }
}
