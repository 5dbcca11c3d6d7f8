package io.ostraka.node.watch;

import io.ostraka.core.bson.FieldLookup;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Paths of fields whose names may have dots of their own. */
final class FieldNames {
    private FieldNames() {}

    /** The value at a path of fields that are there. */
    static RawCursor at(FieldLookup fields, RawDocument document, String path) {
        RawDocument in = document;
        List<String> names = names(fields, document, path).orElseThrow();
        for (String name : names.subList(0, names.size() - 1)) {
            in = fields.find(in, name).document();
        }
        return fields.find(in, names.getLast());
    }

    /** The names a path consists of, where a field is there. */
    private static Optional<List<String>> names(FieldLookup fields, RawDocument document, String path) {
        if (fields.find(document, path) != null) {
            return Optional.of(List.of(path));
        }
        for (int dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
            RawCursor outer = fields.findPrefix(document, path, dot);
            if (outer != null && outer.isDocument()) {
                Optional<List<String>> inner = names(fields, outer.document(), path.substring(dot + 1));
                if (inner.isPresent()) {
                    List<String> names = new ArrayList<>(List.of(path.substring(0, dot)));
                    names.addAll(inner.get());
                    return Optional.of(names);
                }
            }
        }
        return Optional.empty();
    }

    /** The names of those paths of a {@link io.ostraka.node.change.Difference} that could be read in another way. */
    static RawDocument ambiguous(FieldLookup fields, RawDocument difference, RawDocument after) {
        RawBuilder all = new RawBuilder(64);
        RawCursor path = difference.find("s").document().cursor();
        while (path.next()) {
            String text = path.string();
            List<String> names = names(fields, after, text).orElseThrow();
            boolean ambiguous = names.stream().anyMatch(name -> name.contains("."))
                    || names.size() > 1 && names.stream().anyMatch(FieldNames::isNumber);
            if (ambiguous) {
                all.openArray(text);
                for (int i = 0; i < names.size(); i++) {
                    all.put(Integer.toString(i), names.get(i));
                }
                all.close();
            }
        }
        return all.build();
    }

    static boolean isNumber(String name) {
        return !name.isEmpty() && name.chars().allMatch(letter -> letter >= '0' && letter <= '9');
    }
}
