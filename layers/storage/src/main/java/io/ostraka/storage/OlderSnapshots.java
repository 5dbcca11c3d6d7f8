package io.ostraka.storage;

import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The snapshots that were open and out of date at one moment. They keep compaction from freeing the keys that they see. */
@NullMarked
public final class OlderSnapshots {
    /** Newest first, because the newest is the most likely to have keys in a range. */
    private final List<StoreSnapshot> snapshots;

    OlderSnapshots(List<StoreSnapshot> snapshots) {
        this.snapshots = snapshots.stream()
                .sorted(Comparator.comparingLong(StoreSnapshot::sequence).reversed())
                .toList();
    }

    /** Returns a condition that holds once all that pass a test are closed. It tests each at most once, and is not thread-safe. */
    public BooleanSupplier closedIf(Predicate<StoreSnapshot> relevant) {
        return new BooleanSupplier() {
            private int next;
            private @Nullable StoreSnapshot awaited;

            @Override
            public boolean getAsBoolean() {
                while (awaited == null || awaited.isClosed()) {
                    if (next == snapshots.size()) {
                        return true;
                    }
                    StoreSnapshot snapshot = snapshots.get(next++);
                    awaited = !snapshot.isClosed() && relevant.test(snapshot) ? snapshot : null;
                }
                return false;
            }
        };
    }
}
