package io.ostraka.sharding.mover;

import io.ostraka.core.check.Check;

/**
 * Limits of one move.
 *
 * @param pageBytes documents in one page, about
 * @param busyPageBytes the same while clients are served: what one page keeps a processor from, a few milliseconds
 * @param rowsBytes documents in one batch of rows, about
 * @param rowsScanned rows of the oplog looked at for one batch
 * @param pollMillis how long a request for rows waits for the first one
 * @param blockedMillis how long writers may be blocked before the move goes back to following
 * @param silenceMillis how long the donor waits for the recipient before it asks what it does
 * @param abandonedMillis how long a receipt nobody works on stays before the recipient asks how the move was decided
 * @param callMillis the timeout of a command or write that carries no batch
 */
public record MoveLimits(
        int pageBytes,
        int busyPageBytes,
        int rowsBytes,
        int rowsScanned,
        long pollMillis,
        long blockedMillis,
        long silenceMillis,
        long abandonedMillis,
        long callMillis) {
    public static final MoveLimits DEFAULT =
            new MoveLimits(1 << 20, 1 << 17, 1 << 20, 20_000, 100, 500, 3_000, 30_000, 30_000);

    /** @param busy whether clients are served */
    public int pageBytes(boolean busy) {
        return busy ? busyPageBytes : pageBytes;
    }

    public MoveLimits {
        Check.that(pageBytes <= 16 << 20, "a page fits in one message");
        Check.that(blockedMillis < 10_000, "writers are blocked for less than a driver's timeout");
        Check.that(pollMillis < silenceMillis, "a recipient that waits for rows is not taken for a silent one");
    }
}
