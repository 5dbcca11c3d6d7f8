package io.ostraka.core.operation;

import io.ostraka.core.bson.RawDocument;
import org.jspecify.annotations.NullMarked;

/**
 * A transaction that is open or prepared on this member.
 *
 * @param readConcern as its first statement gave it
 * @param activeNanos the time that its finished statements took
 * @param lifetimeNanos the age at which it is aborted, unless it is prepared
 */
@NullMarked
public record OpenTransaction(
        LockHolder holder, RawDocument readConcern, long readTime, long activeNanos, long lifetimeNanos) {
    public LockHolder.Session session() {
        return holder.transaction().orElseThrow();
    }
}
