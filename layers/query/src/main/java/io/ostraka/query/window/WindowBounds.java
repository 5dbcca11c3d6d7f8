package io.ostraka.query.window;

import static io.ostraka.core.error.ErrorCode.WINDOW_RANGE_NEEDS_DATES;
import static io.ostraka.core.error.ErrorCode.WINDOW_RANGE_NEEDS_NUMBERS;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.date.DateUnit;
import io.ostraka.query.date.DateZone;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.Arithmetic;
import io.ostraka.query.value.StoredValues;
import io.ostraka.query.value.Values;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDateTime;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Computes each document's window in a partition. The bounds never move backwards. */
@NullMarked
final class WindowBounds {
    private final List<RawDocument> partition;
    private final Stage.WindowFields.Window window;
    private final Optional<FieldPath> sortedBy;
    private int from;
    private int to;

    /** A range window is measured on the {@code sortedBy} field. */
    WindowBounds(List<RawDocument> partition, Stage.WindowFields.Window window, Optional<FieldPath> sortedBy) {
        this.partition = partition;
        this.window = window;
        this.sortedBy = sortedBy;
    }

    /** Returns a document's sort value. */
    private BsonValue value(int at, boolean date) {
        RawCursor found = sortedBy.orElseThrow().find(partition.get(at));
        BsonValue value = found == null ? Values.MISSING : StoredValues.decode(found);
        if (date && !value.isDateTime()) {
            throw location(
                    5429513,
                    "Invalid range: Expected the sortBy field to be a Date, but it was %s",
                    Values.typeName(value));
        }
        if (!date && !Values.isNumber(value)) {
            throw (value.isDateTime() ? WINDOW_RANGE_NEEDS_DATES : WINDOW_RANGE_NEEDS_NUMBERS)
                    .because(
                            "Invalid range: Expected the sortBy field to be a number, but it was %s",
                            Values.typeName(value));
        }
        return value;
    }

    /** Moves to a document's window. Must be called in document order. */
    void moveTo(int at) {
        switch (window) {
            case Stage.WindowFields.DocumentOffsets(var lower, var upper) -> {
                from = Math.clamp(place(at, lower, 0), 0, partition.size());
                to = Math.clamp(place(at, upper, partition.size() - 1) + 1, from, partition.size());
            }
            case Stage.WindowFields.Range range -> {
                boolean dates = range.unit().isPresent();
                int size = partition.size();
                BsonValue own =
                        range.lower().isPresent() || range.upper().isPresent() ? value(at, dates) : Values.MISSING;
                if (range.lower()
                        .filter(Stage.WindowFields.Range.CURRENT::equals)
                        .isPresent()) {
                    from = at;
                } else if (range.lower().isPresent()) {
                    BsonValue least = plus(own, range.lower().get(), range.unit());
                    while (from < size && ValueOrder.ORDER.compare(value(from, dates), least) < 0) {
                        from++;
                    }
                }
                if (range.upper()
                        .filter(Stage.WindowFields.Range.CURRENT::equals)
                        .isPresent()) {
                    to = at + 1;
                } else if (range.upper().isPresent()) {
                    BsonValue most = plus(own, range.upper().get(), range.unit());
                    while (to < size && ValueOrder.ORDER.compare(value(to, dates), most) <= 0) {
                        to++;
                    }
                } else {
                    to = size;
                }
                to = Math.max(from, to);
            }
        }
    }

    private int place(int at, long bound, int unbounded) {
        return bound == Long.MIN_VALUE || bound == Long.MAX_VALUE
                ? unbounded
                : (int) Math.clamp(at + bound, -1L, (long) partition.size());
    }

    private static BsonValue plus(BsonValue value, BsonValue bound, Optional<DateUnit> unit) {
        return unit.isEmpty()
                ? Arithmetic.add(value, bound)
                : new BsonDateTime(unit.get().add(value.asDateTime().getValue(), Values.toLong(bound), DateZone.UTC));
    }

    /** The first document of the window. */
    int from() {
        return from;
    }

    /** The exclusive end of the window. */
    int to() {
        return to;
    }
}
