package io.ostraka.query.sort;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonNull;
import org.bson.BsonUndefined;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Selects the values by which a document sorts. Paths through the same array take their values from the same element. */
@NullMarked
final class SortValues {
    private final List<SortPattern.Part> parts;
    private final Collation collation;

    private SortValues(List<SortPattern.Part> parts, Collation collation) {
        this.parts = parts;
        this.collation = collation;
    }

    /** Returns one value for each part, with strings as collation keys. */
    static RawCursor[] of(List<SortPattern.Part> parts, RawDocument document, Collation collation) {
        return of(
                parts, i -> document.find(parts.get(i).path().first()), document.metadata(), () -> document, collation);
    }

    /** {@code fields} finds the top-level field of a part. Only paths through several arrays need the whole document. */
    static RawCursor[] of(
            List<SortPattern.Part> parts,
            IntFunction<@Nullable RawCursor> fields,
            RawDocument metadata,
            Supplier<RawDocument> document,
            Collation collation) {
        RawCursor[] values = new RawCursor[parts.size()];
        int throughArrays = 0;
        for (int i = 0; i < values.length; i++) {
            // A collation must not reorder the page tokens of a search.
            SortPattern.Part part = parts.get(i);
            Extreme extreme = new Extreme(part.descending(), isMetadata(part) ? Collation.SIMPLE : collation);
            extreme.at(isMetadata(part) ? metadata.find(part.path().first()) : fields.apply(i), part.path(), 0);
            values[i] = extreme.best;
            throughArrays += extreme.candidates > 1 ? 1 : 0;
        }
        if (throughArrays > 1) {
            new SortValues(parts, collation)
                    .inDocument(
                            document.get(),
                            IntStream.range(0, values.length)
                                    .filter(i -> !isMetadata(parts.get(i)))
                                    .boxed()
                                    .toList(),
                            0,
                            values);
        }
        return values;
    }

    private static boolean isMetadata(SortPattern.Part part) {
        return FieldPath.isReserved(part.path().text());
    }

    /** Fills in the values of a group of parts whose paths agree before {@code depth}. */
    private void inDocument(RawDocument document, List<Integer> group, int depth, RawCursor[] values) {
        group.stream().collect(Collectors.groupingBy(i -> path(i).part(depth))).forEach((name, sharing) -> {
            RawCursor field = document.find(name);
            if (field != null && !field.isArray()) {
                inValue(field, sharing, depth + 1, values);
            } else if (field != null
                    && !field.document().isEmpty()
                    && sharing.stream().noneMatch(i -> isPosition(field, path(i), depth + 1))) {
                inArray(field.document(), sharing, depth + 1, values);
            } else {
                for (int i : sharing) {
                    Extreme extreme = new Extreme(parts.get(i).descending(), collation);
                    extreme.walk(document, path(i), depth);
                    values[i] = extreme.best;
                }
            }
        });
    }

    private static boolean isPosition(RawCursor array, FieldPath path, int depth) {
        return depth < path.length()
                && path.index(depth) >= 0
                && array.document().find(path.part(depth)) != null;
    }

    private void inArray(RawDocument array, List<Integer> group, int depth, RawCursor[] values) {
        RawCursor[] candidate = new RawCursor[values.length];
        boolean first = true;
        for (RawCursor element = array.cursor(); element.next(); first = false) {
            inValue(element.copy(), group, depth, candidate);
            if (first || sortsBefore(candidate, values, group)) {
                group.forEach(i -> values[i] = candidate[i]);
            }
        }
    }

    private void inValue(RawCursor value, List<Integer> group, int depth, RawCursor[] values) {
        List<Integer> deeper = new ArrayList<>();
        for (int i : group) {
            if (path(i).length() == depth) {
                values[i] = collation.fold(value);
            } else {
                deeper.add(i);
            }
        }
        inDocument(value.isDocument() ? value.document() : RawDocument.EMPTY, deeper, depth, values);
    }

    private boolean sortsBefore(RawCursor[] one, RawCursor[] other, List<Integer> group) {
        for (int i : group) {
            int order = ValueOrder.compare(one[i], other[i]);
            if (order != 0) {
                return parts.get(i).descending() ? order > 0 : order < 0;
            }
        }
        return false;
    }

    private FieldPath path(int part) {
        return parts.get(part).path();
    }

    /** Finds the least or greatest value at one path. */
    private static final class Extreme {
        private static final RawCursor MISSING = RawCursor.of(BsonNull.VALUE);
        private static final RawCursor EMPTY_ARRAY = RawCursor.of(new BsonUndefined());

        private final boolean greatest;
        private final Collation collation;
        private RawCursor best = MISSING;
        private int candidates;

        private Extreme(boolean greatest, Collation collation) {
            this.greatest = greatest;
            this.collation = collation;
        }

        private void walk(RawDocument document, FieldPath path, int part) {
            at(document.find(path.part(part)), path, part);
        }

        private void at(@Nullable RawCursor found, FieldPath path, int part) {
            if (found == null) {
                offer(MISSING);
            } else if (part == path.length() - 1) {
                end(found);
            } else if (found.isDocument()) {
                walk(found.document(), path, part + 1);
            } else if (found.isArray()) {
                into(found, path, part + 1);
            } else {
                offer(MISSING);
            }
        }

        private void into(RawCursor array, FieldPath path, int part) {
            RawCursor positioned =
                    path.index(part) < 0 ? null : array.document().find(path.part(part));
            if (positioned != null) {
                if (part == path.length() - 1) {
                    offer(positioned.isArray() && positioned.document().isEmpty() ? EMPTY_ARRAY : positioned);
                } else {
                    at(positioned, path, part);
                }
                return;
            }
            RawCursor element = array.document().cursor();
            boolean any = false;
            while (element.next()) {
                any = true;
                if (element.isDocument()) {
                    walk(element.document(), path, part);
                } else {
                    offer(MISSING);
                }
            }
            if (!any) {
                offer(MISSING);
            }
        }

        private void end(RawCursor value) {
            if (!value.isArray()) {
                offer(value);
                return;
            }
            RawCursor element = value.document().cursor();
            boolean any = false;
            while (element.next()) {
                any = true;
                offer(element.copy());
            }
            if (!any) {
                offer(EMPTY_ARRAY);
            }
        }

        private void offer(RawCursor found) {
            RawCursor value = collation.fold(found);
            if (candidates++ == 0) {
                best = value;
                return;
            }
            int order = ValueOrder.compare(value, best);
            if (greatest ? order > 0 : order < 0) {
                best = value;
            }
        }
    }
}
