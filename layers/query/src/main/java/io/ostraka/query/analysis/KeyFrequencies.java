package io.ostraka.query.analysis;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.KeyStringBuilder;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.BoundedSort;
import io.ostraka.query.sort.SpillForm;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Counts a key's distinct and most common values exactly, sorting on disk if necessary. */
@NullMarked
final class KeyFrequencies implements AutoCloseable {
    private static final int MOST_COMMON = 5;
    /** Keeps the most common values within the size of a reply. */
    private static final int MAX_SHOWN_BYTES = 2 << 20;

    private static final SpillForm<RawDocument> FORM = new SpillForm<>() {
        @Override
        public byte[] encode(RawDocument value) {
            return value.toByteArray();
        }

        @Override
        public RawDocument decode(byte[] bytes) {
            return RawDocument.of(bytes);
        }
    };

    private record Group(RawDocument value, long frequency) {}

    private final BoundedSort<RawDocument> sort;
    private final RunContext context;
    private final List<Group> mostCommon = new ArrayList<>();
    private long count;
    private long distinct;

    KeyFrequencies(RunContext context) {
        this.context = context;
        sort = new BoundedSort<>(0, FORM, context);
    }

    void add(RawDocument value) {
        count++;
        sort.add(keyOf(value), value, value.size());
    }

    long count() {
        return count;
    }

    BsonDocument finish() {
        RawDocument value = RawDocument.EMPTY;
        byte[] current = new byte[0];
        long frequency = 0;
        for (Iterator<RawDocument> sorted = sort.inOrder(); sorted.hasNext(); frequency++) {
            context.interruption().check();
            RawDocument next = sorted.next();
            byte[] key = keyOf(next).bytes();
            if (!Arrays.equals(key, current)) {
                endGroup(value, frequency);
                value = next;
                current = key;
                frequency = 0;
            }
        }
        endGroup(value, frequency);
        return new BsonDocument("numDistinctValues", new BsonInt64(distinct))
                .append(
                        "mostCommonValues",
                        new BsonArray(mostCommon.stream()
                                .map(group -> new BsonDocument("value", shown(group.value))
                                        .append("frequency", new BsonInt64(group.frequency)))
                                .toList()));
    }

    private void endGroup(RawDocument value, long frequency) {
        if (frequency == 0) {
            return;
        }
        distinct++;
        if (mostCommon.size() == MOST_COMMON && frequency > mostCommon.getLast().frequency) {
            mostCommon.removeLast();
        }
        if (mostCommon.size() < MOST_COMMON) {
            mostCommon.add(new Group(value, frequency));
            mostCommon.sort(Comparator.comparingLong(group -> -group.frequency));
        }
    }

    private static BsonDocument shown(RawDocument value) {
        return value.size() <= MAX_SHOWN_BYTES
                ? value.toBson()
                : new BsonDocument("value", new BsonString("truncated"))
                        .append("sizeBytes", new BsonInt32(value.size()));
    }

    private static KeyString keyOf(RawDocument value) {
        KeyStringBuilder key = KeyString.builder();
        for (RawCursor field = value.cursor(); field.next(); ) {
            key.add(field, false);
        }
        return key.build();
    }

    @Override
    public void close() {
        sort.close();
    }
}
