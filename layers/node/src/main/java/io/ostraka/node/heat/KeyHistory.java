package io.ostraka.node.heat;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.HeapShare;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Recent samples. Older windows keep fewer keys, and the oldest go to an archive or are dropped. Thread-safe. */
@NullMarked
final class KeyHistory {
    static final long MAX_BYTES = 16 << 20;
    static final long DETAILED_MILLIS = 130_000;
    private static final long RETAINED_MILLIS = 3_660_000;
    private static final int THINNED_KEYS = 8;
    private static final int WINDOW_OVERHEAD_BYTES = 96;

    /** A collection's reads or writes in one period. {@code keys} holds documents in random order. */
    record Window(
            UUID collection,
            boolean write,
            long startMillis,
            long endMillis,
            long count,
            long inserts,
            RawDocument keys) {
        List<RawDocument> firstKeys(int limit) {
            List<RawDocument> first = new ArrayList<>();
            for (RawCursor key = keys.cursor(); first.size() < limit && key.next(); ) {
                first.add(key.document());
            }
            return first;
        }

        Window thin() {
            return new Window(collection, write, startMillis, endMillis, count, inserts, pack(firstKeys(THINNED_KEYS)));
        }

        long bytes() {
            return (long) keys.size() + WINDOW_OVERHEAD_BYTES;
        }
    }

    private final Deque<Window> detailed = new ArrayDeque<>();
    private final Deque<Window> thinned = new ArrayDeque<>();
    private long detailedBytes;
    private long thinnedBytes;
    private final long retainedMillis;
    private final Optional<KeyArchive> archive;

    KeyHistory() {
        retainedMillis = RETAINED_MILLIS;
        archive = Optional.of(new KeyArchive());
    }

    KeyHistory(long retainedMillis) {
        this.retainedMillis = retainedMillis;
        archive = Optional.empty();
    }

    static RawDocument pack(List<RawDocument> keys) {
        RawBuilder packed = new RawBuilder();
        keys.forEach(key -> packed.put("", key));
        return packed.build().compact();
    }

    synchronized void add(Window window) {
        detailed.add(window);
        detailedBytes += window.bytes();
        expire(window.endMillis());
    }

    synchronized void expire(long nowMillis) {
        while (!detailed.isEmpty()
                && (detailedBytes > HeapShare.scaled(MAX_BYTES) / 2
                        || nowMillis - detailed.getFirst().endMillis() > DETAILED_MILLIS)) {
            Window oldest = detailed.remove();
            detailedBytes -= oldest.bytes();
            thinned.add(oldest.thin());
            thinnedBytes += thinned.getLast().bytes();
        }
        while (!thinned.isEmpty()
                && (thinnedBytes > HeapShare.scaled(MAX_BYTES) / 2
                        || nowMillis - thinned.getFirst().endMillis() > retainedMillis)) {
            Window oldest = thinned.remove();
            thinnedBytes -= oldest.bytes();
            archive.ifPresent(older -> older.add(oldest));
        }
        archive.ifPresent(older -> older.expire(nowMillis));
    }

    synchronized List<Window> since(long millis) {
        return Stream.concat(
                        archive.stream().flatMap(KeyArchive::windows),
                        Stream.concat(thinned.stream(), detailed.stream()))
                .filter(window -> window.endMillis() > millis)
                .toList();
    }

    /** Discards the windows that start before a time. */
    synchronized void discardBefore(long millis) {
        detailed.removeIf(window -> window.startMillis() < millis);
        thinned.removeIf(window -> window.startMillis() < millis);
        detailedBytes = detailed.stream().mapToLong(Window::bytes).sum();
        thinnedBytes = thinned.stream().mapToLong(Window::bytes).sum();
        archive.ifPresent(older -> older.discardBefore(millis));
    }
}
