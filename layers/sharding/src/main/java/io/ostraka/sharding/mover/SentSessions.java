package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawDocument;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks the large session records that one recipient has stored, each with the time of its snapshot. The record of a long bulk write
 * can fill a batch, and would otherwise be sent again for each of its oplog entries. Thread-safe.
 */
@NullMarked
public final class SentSessions {
    record Position(long after, int skip) {}

    private final Map<RawDocument, Long> stored = new HashMap<>();

    /** The records in the replies to the latest request, by the end of each reply. */
    private final Map<Position, Map<RawDocument, Long>> unconfirmed = new HashMap<>();

    private Position requested = new Position(0, 0);

    /** Returns the records that the recipient has. It stores a batch's records before it requests the next batch. */
    synchronized Map<RawDocument, Long> confirm(Position from) {
        if (!from.equals(requested)) {
            stored.putAll(unconfirmed.getOrDefault(from, Map.of()));
            stored.values().removeIf(time -> time <= from.after());
            unconfirmed.clear();
            requested = from;
        }
        return Map.copyOf(stored);
    }

    /** Records a reply before it is sent. If two replies end at one position, either may arrive, so neither counts. */
    synchronized void sending(Position from, Position to, Map<RawDocument, Long> records) {
        if (from.equals(requested)) {
            unconfirmed.merge(to, records, (_, _) -> Map.of());
        }
    }
}
