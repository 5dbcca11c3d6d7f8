package io.ostraka.node.write;

import io.ostraka.core.key.RecordId;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The claim of a collection's rejected shard key changes to go before new fences; see decision 129. Times are in nanoseconds.
 *
 * @param first when the first key change was rejected
 * @param last when the latest was rejected, or one was admitted
 * @param admitted the key change that has used the turn, whose transaction may change more keys
 */
@NullMarked
record KeyChangeTurn(long first, long last, Optional<RecordId> admitted) {
    /** An idle router repeats a rejected key change within this time. */
    private static final long MIN_HOLD_NANOS = 100_000_000;

    /** A key change that has not been repeated for this long has been abandoned. */
    private static final long MAX_HOLD_NANOS = 1_000_000_000;

    private static final long MIN_LONG_WRITE_NANOS = 1_000_000_000;

    /** Less than the time for which a router tries to set a fence. */
    private static final long MAX_LONG_WRITE_NANOS = 30_000_000_000L;

    static KeyChangeTurn startingAt(long now) {
        return new KeyChangeTurn(now, now, Optional.empty());
    }

    KeyChangeTurn afterRejection(long now) {
        return admitted.isEmpty() && now - last < MAX_HOLD_NANOS
                ? new KeyChangeTurn(first, now, admitted)
                : startingAt(now);
    }

    KeyChangeTurn afterAdmission(RecordId record, long now) {
        return admitted.isPresent() ? this : new KeyChangeTurn(first, isHeld(now) ? now : last, Optional.of(record));
    }

    /** Whether a write that has waited so long for its fence must wait on. Whichever has waited longer goes first. */
    boolean precedes(long writeWaited, long now) {
        return isHeld(now) && now - first >= writeWaited;
    }

    /** The key change may never be repeated, so writes wait for it only about as long as it has waited for them. */
    private boolean isHeld(long now) {
        return now - last < Math.clamp(last - first, MIN_HOLD_NANOS, MAX_HOLD_NANOS);
    }

    /** Other writes do not queue behind a write of this age. It grows, so that a series of long writes also yields. */
    long longWriteAge(long now) {
        return Math.clamp((now - first) / 4, MIN_LONG_WRITE_NANOS, MAX_LONG_WRITE_NANOS);
    }
}
