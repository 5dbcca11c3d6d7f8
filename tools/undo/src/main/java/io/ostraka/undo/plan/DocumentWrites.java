package io.ostraka.undo.plan;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Follows the writes to one {@code _id} in order, and finds the versions just before and after the selected ones. Several documents
 * can have that {@code _id}, each under its shard key. A version is the offset of the write that stored it. Single-use.
 */
@NullMarked
final class DocumentWrites {
    /** The version of a document that does not exist. */
    static final long ABSENT = -1;
    /** The version from before the first write. */
    static final long PAST = -2;

    /**
     * One write.
     *
     * @param from the document's shard key before it; empty for an insert
     * @param to its shard key afterwards; empty for a delete
     */
    record Write(long offset, long time, boolean selected, Optional<ByteBuffer> from, Optional<ByteBuffer> to) {}

    /**
     * What the selected writes did under one shard key.
     *
     * @param overwritten whether another write followed the first of them
     */
    record Effect(ByteBuffer shardKey, long before, long after, boolean overwritten) {}

    private final Map<ByteBuffer, Long> versions = new LinkedHashMap<>();
    private final Map<ByteBuffer, Effect> effects = new LinkedHashMap<>();
    private @Nullable Write held;
    private long firstSelected = ABSENT;

    void add(Write write) {
        Write previous = held;
        held = write;
        if (previous == null) {
            return;
        }
        // A transaction moves a document to another shard by a delete and an insert. Undoing one half would lose or
        // double it.
        if (previous.time() == write.time()
                && previous.to().isEmpty()
                && write.from().isEmpty()) {
            held = new Write(
                    write.offset(), write.time(), previous.selected() || write.selected(), previous.from(), write.to());
        } else {
            apply(previous);
        }
    }

    /** Call it after the last write. */
    List<Effect> finish() {
        Optional.ofNullable(held).ifPresent(this::apply);
        held = null;
        return List.copyOf(effects.values());
    }

    /** The offset of the first selected write. */
    long firstSelected() {
        return firstSelected;
    }

    /** The shard keys under which anything was written. */
    int shardKeys() {
        return versions.size();
    }

    private void apply(Write write) {
        if (write.selected() && firstSelected == ABSENT) {
            firstSelected = write.offset();
        }
        boolean inPlace = write.from().equals(write.to());
        write.from().ifPresent(key -> store(key, write, true, inPlace ? write.offset() : ABSENT));
        write.to().filter(_ -> !inPlace).ifPresent(key -> store(key, write, false, write.offset()));
    }

    private void store(ByteBuffer key, Write write, boolean existed, long version) {
        long previous = existed ? versions.getOrDefault(key, PAST) : ABSENT;
        versions.put(key, version);
        Effect effect = effects.get(key);
        if (effect == null && write.selected()) {
            effects.put(key, new Effect(key, previous, version, false));
        } else if (effect != null) {
            effects.put(
                    key,
                    write.selected()
                            ? new Effect(key, effect.before(), version, effect.overwritten())
                            : new Effect(key, effect.before(), effect.after(), true));
        }
    }
}
