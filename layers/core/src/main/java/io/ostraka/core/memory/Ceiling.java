package io.ostraka.core.memory;

import org.jspecify.annotations.NullMarked;

/**
 * The part of the pool up to which an account may grow. Work has a higher ceiling than the work that can wait for it, so that
 * neither a transaction nor a shard in the router's JVM can be starved by its own waiters. Later constants are admitted first.
 */
@NullMarked
public enum Ceiling {
    /** Requests of connections that have not logged in. */
    LOGIN(10),
    /** Cursors and transactions between requests. */
    IDLE(50),
    /** Messages of clients that are being read or await admission. */
    CLIENT_MESSAGE(30),
    /** The same for other processes of the cluster. */
    CLUSTER_MESSAGE(30),
    CLIENT(70),
    CLUSTER(80),
    /** Statements of transactions, and requests that can no longer be repeated. */
    CLIENT_URGENT(90),
    /** The same from other processes of the cluster, internal commands, and their requests to a config server. */
    CLUSTER_URGENT(100);

    private final int percent;

    Ceiling(int percent) {
        this.percent = percent;
    }

    public static Ceiling ofWork(boolean fromCluster, boolean urgent) {
        Ceiling ordinary = fromCluster ? CLUSTER : CLIENT;
        return urgent ? ordinary.urgent() : ordinary;
    }

    int percent() {
        return percent;
    }

    Ceiling urgent() {
        return switch (this) {
            case CLIENT -> CLIENT_URGENT;
            case CLUSTER -> CLUSTER_URGENT;
            default -> this;
        };
    }

    /** Whether accounts can queue for this ceiling, and exceed it. The others are strict limits. */
    boolean queues() {
        return this != LOGIN && this != IDLE;
    }

    boolean isClient() {
        return this == CLIENT_MESSAGE || this == CLIENT || this == CLIENT_URGENT;
    }

    boolean isWork() {
        return compareTo(CLIENT) >= 0;
    }

    /** Whether the bytes held under another ceiling count towards this one. */
    boolean counts(Ceiling other) {
        return other == this || (isWork() && (other.isWork() || other == IDLE));
    }
}
