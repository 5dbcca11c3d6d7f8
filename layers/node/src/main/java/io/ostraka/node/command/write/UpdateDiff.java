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
import java.util.function.Consumer;
import org.bson.BsonValue;

/**
 * Converts an oplog entry's {@code diff} to update operators. For a document, {@code d} lists deleted fields, {@code
 * u} and {@code i} new values, and {@code s<name>} a nested diff. An array has {@code a: true}, a new length {@code
 * l}, and {@code u<index>} or {@code s<index>}.
 */
final class UpdateDiff {

    /** Each path repeats the names of its parents. A diff whose paths repeat more than this becomes several updates. */
    private static final int MAX_REPEATED_LENGTH = 4 << 20;

    /** About the heap that a part of a parsed path takes. */
    private static final long PATH_PART_BYTES = 512;

    /** A repeated parent takes only a string, because siblings share its document. */
    private static final long REPEATED_PART_BYTES = 64;

    private final Map<String, BsonValue> set = new LinkedHashMap<>();
    private final List<String> unset = new ArrayList<>();
    private final Map<String, Integer> lengths = new LinkedHashMap<>();

    private final Consumer<RawDocument> updates;
    /** The path of the current section, with a trailing dot. */
    private final StringBuilder prefix = new StringBuilder();

    private long prefixParts;
    /** The parts of the prefix that an earlier path included. */
    private long chargedParts;

    private long pathBytes;
    private long repeatedLength;
    private boolean validated;

    private UpdateDiff(Consumer<RawDocument> updates) {
        this.updates = updates;
    }

    /** Passes on the updates in order, or none if the diff is malformed. One update cannot both modify and truncate an array. */
    static void forEachUpdate(RawDocument diff, Consumer<RawDocument> updates) {
        UpdateDiff all = new UpdateDiff(updates);
        all.ofDocument(diff);
        // Charges all updates, so that their number is limited too.
        QueryMemory.current().holdExpansion(all.repeatedLength + all.pathBytes);
        all.validated = true;
        all.repeatedLength = 0;
        all.ofDocument(diff);
        all.flush();
    }

    private void flush() {
        if (!set.isEmpty() || !unset.isEmpty()) {
            RawBuilder update = new RawBuilder();
            if (!set.isEmpty()) {
                update.openDocument("$set");
                set.forEach(update::put);
                update.close();
            }
            if (!unset.isEmpty()) {
                update.openDocument("$unset");
                unset.forEach(path -> update.put(path, 1));
                update.close();
            }
            updates.accept(update.build());
        }
        if (!lengths.isEmpty()) {
            RawBuilder cut = new RawBuilder().openDocument("$push");
            lengths.forEach((path, length) -> cut.openDocument(path)
                    .openArray("$each")
                    .close()
                    .put("$slice", length)
                    .close());
            updates.accept(cut.close().build());
        }
        set.clear();
        unset.clear();
        lengths.clear();
        repeatedLength = 0;
    }

    private void ofDocument(RawDocument diff) {
        for (RawCursor part = diff.cursor(); part.next(); ) {
            switch (part.name()) {
                case "d" -> {
                    for (RawCursor gone = section(part).cursor(); gone.next(); ) {
                        add(gone.name(), unset::add);
                    }
                }
                case "u", "i" -> {
                    for (RawCursor value = section(part).cursor(); value.next(); ) {
                        set(value.name(), value);
                    }
                }
                case "" -> throw ErrorCode.BAD_VALUE.because("A section of an oplog diff must have a name");
                default -> within(part.name().substring(1), section(part));
            }
        }
    }

    private void within(String name, RawDocument diff) {
        int outer = prefix.length();
        prefix.append(name).append('.');
        prefixParts += parts(name);
        if (diff.find("a") == null) {
            ofDocument(diff);
        } else {
            ofArray(diff);
        }
        prefix.setLength(outer);
        prefixParts -= parts(name);
        chargedParts = Math.min(chargedParts, prefixParts);
    }

    private static long parts(String name) {
        return 1 + name.chars().filter(each -> each == '.').count();
    }

    private void ofArray(RawDocument diff) {
        for (RawCursor part = diff.cursor(); part.next(); ) {
            String name = part.name();
            if (name.equals("l")) {
                if (!part.isNumber()) {
                    throw ErrorCode.TYPE_MISMATCH.because("The array length in an oplog diff must be a number");
                }
                int length = part.value().asNumber().intValue();
                add("", path -> lengths.put(path.substring(0, path.length() - 1), length));
            } else if (name.startsWith("u")) {
                set(name.substring(1), part);
            } else if (name.startsWith("s")) {
                within(name.substring(1), section(part));
            }
        }
    }

    private void set(String name, RawCursor value) {
        add(name, path -> set.put(path, value.value()));
    }

    private void add(String name, Consumer<String> change) {
        repeatedLength += prefix.length();
        pathBytes += REPEATED_PART_BYTES * chargedParts + PATH_PART_BYTES * (prefixParts - chargedParts + parts(name));
        chargedParts = prefixParts;
        if (validated) {
            change.accept(prefix + name);
            if (repeatedLength > MAX_REPEATED_LENGTH) {
                flush();
            }
        }
    }

    private static RawDocument section(RawCursor part) {
        if (!part.isDocument()) {
            throw ErrorCode.TYPE_MISMATCH.because("Section '%s' of an oplog diff must be an object", part.name());
        }
        return part.document();
    }
}
