package io.ostraka.node.heat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.HeapShare;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The samples that are too old for {@link KeyHistory}, merged into long windows and kept for a day. Not thread-safe. */
@NullMarked
final class KeyArchive {
    static final long MAX_BYTES = 8 << 20;

    private static final long RETAINED_MILLIS = 86_460_000;
    private static final long MIN_STEP_MILLIS = 120_000;
    private static final long MAX_STEP_MILLIS = 32 * MIN_STEP_MILLIS;
    private static final int KEYS_PER_WINDOW = 48;

    private record Slot(UUID collection, boolean write, long number) {}

    private final List<KeyHistory.Window> pending = new ArrayList<>();
    private Deque<KeyHistory.Window> merged = new ArrayDeque<>();
    private long pendingBytes;
    private long mergedBytes;

    void add(KeyHistory.Window window) {
        if (!pending.isEmpty()
                && (pendingBytes > HeapShare.scaled(MAX_BYTES) / 8
                        || window.startMillis() / MIN_STEP_MILLIS
                                != pending.getFirst().startMillis() / MIN_STEP_MILLIS)) {
            flush();
        }
        pending.add(window);
        pendingBytes += window.bytes();
    }

    private void flush() {
        for (KeyHistory.Window window : merge(pending, MIN_STEP_MILLIS, KEYS_PER_WINDOW)) {
            merged.add(window);
            mergedBytes += window.bytes();
        }
        pending.clear();
        pendingBytes = 0;
        if (mergedBytes > HeapShare.scaled(MAX_BYTES) * 3 / 4) {
            shrink();
        }
    }

    /** Gives up resolution first, and the oldest windows last. */
    private void shrink() {
        for (long step = 2 * MIN_STEP_MILLIS;
                step <= MAX_STEP_MILLIS && mergedBytes > HeapShare.scaled(MAX_BYTES) / 2;
                step *= 2) {
            merged = new ArrayDeque<>(merge(merged, step, KEYS_PER_WINDOW));
            mergedBytes = merged.stream().mapToLong(KeyHistory.Window::bytes).sum();
        }
        while (mergedBytes > HeapShare.scaled(MAX_BYTES) / 2) {
            mergedBytes -= merged.remove().bytes();
        }
    }

    void expire(long nowMillis) {
        if (!pending.isEmpty() && nowMillis - pending.getFirst().endMillis() > RETAINED_MILLIS) {
            flush();
        }
        while (!merged.isEmpty() && nowMillis - merged.getFirst().endMillis() > RETAINED_MILLIS) {
            mergedBytes -= merged.remove().bytes();
        }
    }

    Stream<KeyHistory.Window> windows() {
        return Stream.concat(merged.stream(), pending.stream());
    }

    /** Merges the windows of one collection and kind that start in the same step. */
    static List<KeyHistory.Window> merge(Collection<KeyHistory.Window> windows, long stepMillis, int maxKeys) {
        return windows.stream()
                .collect(Collectors.groupingBy(
                        window -> new Slot(window.collection(), window.write(), window.startMillis() / stepMillis),
                        LinkedHashMap::new,
                        Collectors.toList()))
                .values()
                .stream()
                .map(group -> combine(group, maxKeys))
                .toList();
    }

    /** Takes keys from each window in proportion to its count. */
    private static KeyHistory.Window combine(List<KeyHistory.Window> windows, int maxKeys) {
        KeyHistory.Window first = windows.getFirst();
        long total = windows.stream().mapToLong(KeyHistory.Window::count).sum();
        int wanted = Math.min(
                maxKeys,
                windows.stream()
                        .mapToInt(window -> window.firstKeys(maxKeys).size())
                        .sum());
        List<RawDocument> keys = new ArrayList<>();
        double counted = 0;
        for (KeyHistory.Window window : windows) {
            counted += (double) window.count();
            int quota = (int) Math.round(wanted * counted / total) - keys.size();
            List<RawDocument> own = window.firstKeys(quota);
            IntStream.range(0, quota).forEach(i -> keys.add(own.get(i % own.size())));
        }
        Collections.shuffle(keys, new SplittableRandom(first.startMillis()));
        return new KeyHistory.Window(
                first.collection(),
                first.write(),
                first.startMillis(),
                windows.getLast().endMillis(),
                total,
                windows.stream().mapToLong(KeyHistory.Window::inserts).sum(),
                KeyHistory.pack(keys));
    }

    void discardBefore(long millis) {
        pending.removeIf(window -> window.startMillis() < millis);
        merged.removeIf(window -> window.startMillis() < millis);
        pendingBytes = pending.stream().mapToLong(KeyHistory.Window::bytes).sum();
        mergedBytes = merged.stream().mapToLong(KeyHistory.Window::bytes).sum();
    }
}
