package io.ostraka.query.sort;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.SORT_DIRECTION_INVALID;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.KeyStringBuilder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.Slots;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * What documents are sorted by. Of an array the smallest element counts ascending, the greatest descending; a missing
 * value sorts as null, an empty array before it.
 */
public record SortPattern(List<Part> parts) {
    private static final int PARTS_MAX = 32;

    /** One field and its direction. */
    public record Part(FieldPath path, boolean descending) {}

    /** The order documents are found in. */
    public static final SortPattern NATURAL = new SortPattern(List.of());

    public SortPattern {
        parts = List.copyOf(parts);
    }

    /** Whether nothing is asked for. {@code {$natural: 1}} is a hint, which who plans must look for. */
    public boolean isEmpty() {
        return parts.isEmpty();
    }

    /** Reads a sort document. {@code $natural}, which stands alone, gives no parts. */
    public static SortPattern parse(RawDocument document) {
        List<Part> parts = new ArrayList<>();
        boolean natural = false;
        RawCursor cursor = document.cursor();
        while (cursor.next()) {
            String name = cursor.name();
            BsonValue value = cursor.value();
            if (name.equals("$natural")) {
                natural = naturalDirection(document) != 0;
                continue;
            }
            if (value.isDocument()) {
                if (value.asDocument().size() == 1 && value.asDocument().containsKey("$meta")) {
                    parts.add(metadata(value.asDocument().get("$meta")));
                    continue;
                }
                throw ErrorCode.location(17312, "$meta is the only expression supported by $sort: %s", name);
            }
            FieldPath path = FieldPath.of(name);
            parts.add(new Part(path, direction(value)));
            checkPath(path);
        }
        if (natural && !parts.isEmpty()) {
            throw BAD_VALUE.because("Cannot include '$natural' in compound sort: sort by it alone, or not at all");
        }
        if (parts.size() > PARTS_MAX) {
            throw BAD_VALUE.because("too many compound keys");
        }
        return new SortPattern(parts);
    }

    private static void checkPath(FieldPath path) {
        if (path.text().isEmpty()) {
            throw ErrorCode.location(40352, "FieldPath cannot be constructed with empty string");
        }
        if (path.last().isEmpty()) {
            throw ErrorCode.location(40353, "FieldPath must not end with a '.'.");
        }
        if (path.hasEmptyPart()) {
            throw ErrorCode.location(15998, "FieldPath field names may not be empty strings: '%s'", path);
        }
        if (FieldPath.isReserved(path.text())) {
            throw ErrorCode.location(16410, "FieldPath field names may not start with '$': %s", path);
        }
    }

    private static Part metadata(BsonValue word) {
        Metadata metadata = Metadata.of(word)
                .filter(Metadata::isOrder)
                .orElseThrow(() -> ErrorCode.location(31138, "Illegal $meta sort: $meta: %s", Values.show(word)));
        return new Part(FieldPath.of(metadata.field()), metadata.isDescending());
    }

    /** Returns the metadata that it sorts by, in a new mutable set. */
    public Set<Metadata> metadata() {
        Set<Metadata> found = EnumSet.noneOf(Metadata.class);
        for (Part part : parts) {
            if (Metadata.isField(part.path.text())) {
                Metadata.of(new BsonString(part.path.text().substring(1))).ifPresent(found::add);
            }
        }
        return found;
    }

    /** The direction a sort document asks of the collection's own order: 1, -1, or 0 where it asks for none. */
    public static int naturalDirection(RawDocument document) {
        RawCursor natural = document.find("$natural");
        if (natural == null) {
            return 0;
        }
        if (!natural.isNumber() || Math.abs(Values.toDouble(natural.value())) != 1) {
            throw BAD_VALUE.because("$natural sort cannot be set to a value other than -1 or 1.");
        }
        return direction(natural.value()) ? -1 : 1;
    }

    /** True for descending. */
    private static boolean direction(BsonValue value) {
        if (!Values.isNumber(value)) {
            throw ErrorCode.location(15974, "Illegal key in $sort specification: %s", Values.show(value));
        }
        if (Math.abs((long) Values.toDouble(value)) != 1) {
            throw SORT_DIRECTION_INVALID.because("$sort key ordering must be 1 (for ascending) or -1 (for descending)");
        }
        return Values.toDouble(value) < 0;
    }

    /** A key whose unsigned bytes order documents as this pattern does, strings by their bytes. */
    public KeyString keyOf(RawDocument document) {
        return keyOf(document, Collation.SIMPLE);
    }

    /** A key whose unsigned bytes order documents as this pattern does. */
    public KeyString keyOf(RawDocument document, Collation collation) {
        return keyOf(SortValues.of(parts, document, collation));
    }

    /** Prepares the keys of rows with these slots. */
    public Function<PipelineRow, KeyString> keys(Slots slots, Collation collation) {
        int[] fields =
                parts.stream().mapToInt(part -> slots.of(part.path.first())).toArray();
        return row -> keyOf(SortValues.of(
                parts, i -> row.find(fields[i], parts.get(i).path()), row.metadata(), row::encode, collation));
    }

    private KeyString keyOf(RawCursor[] values) {
        KeyStringBuilder builder = KeyString.builder();
        for (int i = 0; i < values.length; i++) {
            builder.add(values[i], parts.get(i).descending);
        }
        return builder.build();
    }

    /** The values that order documents as this pattern does, as an array: under a collation what strings are compared by. */
    public RawDocument valuesOf(RawDocument document, Collation collation) {
        RawBuilder values = new RawBuilder();
        RawCursor[] found = SortValues.of(parts, document, collation);
        for (int i = 0; i < found.length; i++) {
            values.value(Integer.toString(i), found[i]);
        }
        return values.build();
    }

    /** The pattern as a document. */
    public RawDocument toDocument() {
        RawBuilder builder = new RawBuilder();
        for (Part part : parts) {
            String name = part.path.text();
            if (Metadata.isField(name)) {
                builder.openDocument(name).put("$meta", name.substring(1)).close();
            } else {
                builder.put(name, part.descending ? -1 : 1);
            }
        }
        return builder.build();
    }
}
