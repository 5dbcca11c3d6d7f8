package io.ostraka.node.watch;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.node.change.OplogRow;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * Returns the keys of the scalars that a document's change event has at a path, without building the event. It assumes that the
 * stream asks for both images. The result is empty if the path leads through an array. Not thread-safe.
 */
@NullMarked
final class EventFields implements Function<String, Optional<Set<KeyString>>> {
    private static final Optional<Set<KeyString>> MISSING = Optional.of(Set.of());

    private final OplogRow row;
    private final Map<String, Optional<Set<KeyString>>> byPath = new HashMap<>();
    private final Map<String, Optional<RawDocument>> byField = new HashMap<>();

    EventFields(OplogRow row) {
        this.row = row;
    }

    @Override
    public Optional<Set<KeyString>> apply(String path) {
        return byPath.computeIfAbsent(path, this::find);
    }

    private Optional<Set<KeyString>> find(String path) {
        String[] names = path.split("\\.", -1);
        if (names.length == 1) {
            return path.equals("operationType") ? text(ChangeEvents.typeOfWrite(row.header())) : MISSING;
        }
        RawDocument parent = byField.computeIfAbsent(names[0], this::document).orElse(RawDocument.EMPTY);
        for (int i = 1; ; i++) {
            RawCursor value = parent.find(names[i]);
            if (value == null) {
                return MISSING;
            } else if (i == names.length - 1) {
                return Optional.of(scalars(value));
            } else if (!value.isDocument()) {
                return value.isArray() ? Optional.empty() : MISSING;
            }
            parent = value.document();
        }
    }

    private Optional<RawDocument> document(String field) {
        return switch (field) {
            case "ns" -> Optional.of(RawDocument.of(ChangeEvents.ns(row.header().namespace())));
            case "documentKey" -> row.header().documentKey();
            case "fullDocument" -> row.after();
            case "fullDocumentBeforeChange" -> row.before();
            default -> Optional.empty();
        };
    }

    private static Optional<Set<KeyString>> text(String value) {
        return Optional.of(Set.of(KeyString.of(new BsonString(value))));
    }

    private static Set<KeyString> scalars(RawCursor value) {
        Set<KeyString> keys = new LinkedHashSet<>();
        if (value.isArray()) {
            for (RawCursor element = value.document().cursor(); element.next(); ) {
                addScalar(element, keys);
            }
        } else {
            addScalar(value, keys);
        }
        return keys;
    }

    private static void addScalar(RawCursor value, Set<KeyString> keys) {
        if (!value.isDocument() && !value.isArray()) {
            keys.add(KeyString.of(value.value()));
        }
    }
}
