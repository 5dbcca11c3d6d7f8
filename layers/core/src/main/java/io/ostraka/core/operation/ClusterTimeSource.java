package io.ostraka.core.operation;

import org.bson.BsonTimestamp;

/** Tracks the cluster time that is gossiped in every request and reply. */
public interface ClusterTimeSource {
    /** The greatest time this process knows of. */
    BsonTimestamp clusterTime();

    /** The time of the last change this process has applied, or on a router has seen in an answer. */
    BsonTimestamp operationTime();

    /**
     * Advances the clock to a received time.
     *
     * @param trusted whether a cluster member sent it; a client's time may be only slightly ahead of the wall clock
     */
    void heard(BsonTimestamp time, boolean trusted);

    /**
     * The latest known config time, or 0. Internal requests carry it, so that a deposed config server primary can
     * detect that it is stale.
     */
    default BsonTimestamp configTime() {
        return new BsonTimestamp(0);
    }

    /** Advances the config time. */
    default void configHeard(BsonTimestamp time) {}

    /**
     * Records the times of a reply, which a router passes on to its clients.
     *
     * @param writeTime the time of the command's last write, or else {@code operationTime}
     */
    default void answered(BsonTimestamp operationTime, BsonTimestamp writeTime, Operation operation) {}

    /** Fetches the time from the other processes, if this one does not receive it by replication. */
    default void refresh() {}
}
