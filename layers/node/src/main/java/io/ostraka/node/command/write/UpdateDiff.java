package io.ostraka.node.command.write;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.QueryMemory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.bson.BsonValue;

/**
 * Converts an oplog entry's {@code diff} to update operators. For a document, {@code d} lists deleted fields, {@code
 * u} and {@code i} new values, and {@code s<name>} a nested diff. An array has {@code a: true}, a new length {@code
 * l}, and {@code u<index>} or {@code s<index>}.
 */
final class UpdateDiff {

    private final Map<String, BsonValue> set = new LinkedHashMap<>();
    private final List<String> unset = new ArrayList<>();
    private final Map<String, Integer> lengths = new LinkedHashMap<>();

    private long pathBytes;

    private UpdateDiff() {}

    /** Returns the updates in order; one update cannot both modify and truncate an array. */
    static List<RawDocument> updates(RawDocument diff) {
        UpdateDiff all = new UpdateDiff();
        all.ofDocument("", diff);
        List<RawDocument> updates = new ArrayList<>();
        if (!all.set.isEmpty() || !all.unset.isEmpty()) {
            RawBuilder update = new RawBuilder();
            if (!all.set.isEmpty()) {
                update.openDocument("$set");
                all.set.forEach(update::put);
                update.close();
            }
            if (!all.unset.isEmpty()) {
                update.openDocument("$unset");
                all.unset.forEach(path -> update.put(path, 1));
                update.close();
            }
            updates.add(update.build());
        }
        if (!all.lengths.isEmpty()) {
            RawBuilder cut = new RawBuilder().openDocument("$push");
            all.lengths.forEach((path, length) -> cut.openDocument(path)
                    .openArray("$each")
                    .close()
                    .put("$slice", length)
                    .close());
            updates.add(cut.close().build());
        }
        return updates;
    }

    private void ofDocument(String before, RawDocument diff) {
        for (RawCursor part = diff.cursor(); part.next(); ) {
            switch (part.name()) {
                case "d" -> {
                    for (RawCursor gone = section(part).cursor(); gone.next(); ) {
                        unset.add(join(before, gone.name()));
                    }
                }
                case "u", "i" -> {
                    for (RawCursor value = section(part).cursor(); value.next(); ) {
                        set.put(join(before, value.name()), value.value());
                    }
                }
                default -> within(join(before, part.name().substring(1)), section(part));
            }
        }
    }

    private void within(String path, RawDocument diff) {
        if (diff.find("a") == null) {
            ofDocument(path + ".", diff);
            return;
        }
        for (RawCursor part = diff.cursor(); part.next(); ) {
            String name = part.name();
            if (name.equals("l")) {
                if (!part.isNumber()) {
                    throw ErrorCode.TYPE_MISMATCH.because("The array length in an oplog diff must be a number");
                }
                lengths.put(path, part.value().asNumber().intValue());
            } else if (name.startsWith("u")) {
                set.put(join(path, "." + name.substring(1)), part.value());
            } else if (name.startsWith("s")) {
                within(join(path, "." + name.substring(1)), section(part));
            }
        }
    }

    /** Each path repeats the names of its parents, so the size of the request does not limit their total. */
    private String join(String parent, String child) {
        pathBytes += parent.length();
        QueryMemory.current().holdExpansion(pathBytes);
        return parent + child;
    }

    private static RawDocument section(RawCursor part) {
        if (!part.isDocument()) {
            throw ErrorCode.TYPE_MISMATCH.because("Section '%s' of an oplog diff must be an object", part.name());
        }
        return part.document();
    }
}
