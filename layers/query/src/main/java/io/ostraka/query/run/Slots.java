package io.ostraka.query.run;

import io.ostraka.core.bson.RawCursor;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the top-level fields that consecutive stages read or write. Stages add their names while they are prepared,
 * before the first row is created. From then on it is read-only and thread-safe.
 */
@NullMarked
public final class Slots {
    private static final int BUCKETS = 64;
    private static final char REPLACEMENT_CHARACTER = 0xFFFD;

    @SuppressWarnings("ArrayRecordComponent")
    private record Name(byte[] utf8, int slot, @Nullable Name next) {
        /** Names are too short to repay the range checks of {@code Arrays.equals}. */
        boolean isAt(byte[] bytes, int start, int length) {
            int same = 0;
            while (same < length && same < utf8.length && utf8[same] == bytes[start + same]) {
                same++;
            }
            return same == length && same == utf8.length;
        }
    }

    private final List<String> names = new ArrayList<>();
    private final Map<String, Integer> numbers = new HashMap<>();

    /** The names by length and first byte, which rejects most other fields at once. */
    private final @Nullable Name[] buckets = new Name[BUCKETS];

    /** Set if the buckets would be long, or if a name can stand for invalid UTF-8. */
    private boolean decodesNames;

    /** Returns the slot of a name, adding it if needed. */
    public int of(String name) {
        Integer known = numbers.putIfAbsent(name, names.size());
        if (known != null) {
            return known;
        }
        byte[] utf8 = name.getBytes(StandardCharsets.UTF_8);
        int bucket = bucket(utf8.length, utf8.length == 0 ? 0 : utf8[0]);
        buckets[bucket] = new Name(utf8, names.size(), buckets[bucket]);
        names.add(name);
        decodesNames |= names.size() > BUCKETS || name.indexOf(REPLACEMENT_CHARACTER) >= 0;
        return names.size() - 1;
    }

    private static int bucket(int length, byte first) {
        return (length * 11 + first) & (BUCKETS - 1);
    }

    public int count() {
        return names.size();
    }

    String name(int slot) {
        return names.get(slot);
    }

    /** Returns the slot of a name, or -1. */
    int find(String name) {
        return numbers.getOrDefault(name, -1);
    }

    /** Returns the slot of a stored field, or -1. */
    int find(RawCursor field) {
        if (decodesNames) {
            return find(field.name());
        }
        byte[] bytes = field.array();
        int start = field.nameOffset();
        int length = field.nameLength();
        for (Name name = buckets[bucket(length, bytes[start])]; name != null; name = name.next) {
            if (name.isAt(bytes, start, length)) {
                return name.slot;
            }
        }
        return -1;
    }
}
