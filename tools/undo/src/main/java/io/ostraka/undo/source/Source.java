package io.ostraka.undo.source;

import io.ostraka.backup.archive.RequestedTime;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Provides past states. Its methods throw {@link UnavailableException} for a time that it does not cover. */
@NullMarked
public interface Source {
    /**
     * A requested time as a cluster time.
     *
     * @param time the requested time, or the last one before the destructive DDL operations on the scope that were running then
     * @param interrupted whether any were running
     */
    record Resolved(BsonTimestamp time, String description, boolean interrupted) {}

    String name();

    Resolved resolve(RequestedTime time);

    /** Whether a destructive DDL operation on the scope was running at a time. */
    default boolean isDuringDdl(BsonTimestamp time) {
        return resolve(new RequestedTime.ClusterTime(time)).interrupted();
    }

    State at(BsonTimestamp time);

    boolean covers(BsonTimestamp time);

    /** Returns sentences that say which times it covers. */
    String reach();
}
