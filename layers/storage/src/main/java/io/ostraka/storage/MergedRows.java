package io.ostraka.storage;

import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A cursor over rows as a {@link Layer} changes them. The cursor below is on the current key or just beyond it. */
@NullMarked
final class MergedRows implements Rows {
    private final Rows below;
    private final Layer layer;
    private final Layer.KeyCursor changed;
    private final Family family;
    private final byte[] from;
    private byte[] low;
    private byte[] to;
    private boolean belowValid;
    private boolean backwards;
    private byte[] key;

    /** Null if the current value is that of the cursor below. */
    private byte @Nullable [] value;

    MergedRows(Rows below, Layer layer, Family family, byte[] from, byte[] to) {
        this.below = below;
        this.layer = layer;
        this.family = family;
        this.from = from;
        this.to = to;
        changed = layer.keys(family, from, to);
        low = from;
        key = from;
    }

    @Override
    public boolean first() {
        return seek(from);
    }

    @Override
    public boolean last() {
        return start(below.last(), to, true);
    }

    @Override
    public boolean seek(byte[] target) {
        return start(below.seek(target), Arrays.compareUnsigned(target, from) < 0 ? from : target, false);
    }

    @Override
    public boolean seekBack(byte[] target) {
        return start(below.seekBack(target), Arrays.compareUnsigned(target, to) > 0 ? to : target, true);
    }

    @Override
    public boolean seekRange(byte[] low, byte[] high, boolean back) {
        this.low = low;
        to = high;
        return start(below.seekRange(low, high, back), back ? high : low, back);
    }

    @Override
    public boolean next() {
        return step(false);
    }

    @Override
    public boolean previous() {
        return step(true);
    }

    private boolean start(boolean found, byte[] target, boolean back) {
        belowValid = found;
        backwards = back;
        key = target;
        return settle(true);
    }

    private boolean step(boolean back) {
        if (back != backwards) {
            backwards = back;
            belowValid = back ? below.seekBack(key) : below.seek(key);
        }
        return settle(false);
    }

    /** Moves to the nearest visible row from the current key. */
    private boolean settle(boolean mayStay) {
        value = null; // The request is charged for one value at a time.
        long hidden = 0;
        for (boolean inclusive = mayStay; ; inclusive = false) {
            if (!inclusive && isBelowOnKey()) {
                belowValid = backwards ? below.previous() : below.next();
            }
            byte[] own = changed.nearest(key, inclusive, backwards);
            boolean visible;
            if (own != null && !(belowValid && Keys.precedes(below.key(), own, backwards))) {
                key = own;
                value = isAboveRange() ? null : layer.get(family, own, () -> isBelowOnKey() ? below.value() : null);
                visible = value != null;
            } else if (belowValid) {
                key = below.key();
                visible = !isAboveRange() && !layer.hides(family, key);
            } else {
                return false;
            }
            if (visible || (backwards ? Arrays.compareUnsigned(key, low) < 0 : isAboveRange())) {
                return visible;
            }
            SnapshotRows.checkLongMove(++hidden);
        }
    }

    private boolean isBelowOnKey() {
        return belowValid && Arrays.equals(below.key(), key);
    }

    private boolean isAboveRange() {
        return Arrays.compareUnsigned(key, to) >= 0;
    }

    @Override
    public boolean endsExactly() {
        return true;
    }

    @Override
    public long skip(long count) {
        long steps = 0;
        while (steps < count && next()) {
            steps++;
        }
        return steps;
    }

    @Override
    public byte[] key() {
        return key;
    }

    @Override
    public byte[] value() {
        return value == null ? below.value() : value;
    }

    @Override
    public byte[] shortValue() {
        return value == null ? below.shortValue() : value;
    }

    @Override
    public void close() {
        changed.close();
        below.close();
    }
}
