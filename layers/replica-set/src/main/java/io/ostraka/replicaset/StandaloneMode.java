package io.ostraka.replicaset;

import io.ostraka.core.error.ErrorCode;
import org.jspecify.annotations.NullMarked;

/** Decides when a member, which always has a replica set, appears to clients as MongoDB's standalone server would. Thread-safe. */
@NullMarked
public final class StandaloneMode {
    /** The replica set of a server without {@code --replSet}. */
    public static final String DEFAULT_SET = "ostraka";

    private final ReplicaSet set;
    private final boolean maintenance;
    private volatile boolean strict;

    StandaloneMode(ReplicaSet set, boolean maintenance) {
        this.set = set;
        this.maintenance = maintenance;
    }

    /** Hides the implicit replica set of a server that has never been initiated. */
    public void makeStrict() {
        strict = true;
    }

    /** Whether a configured member was started without {@code --replSet}. It contacts no other member. */
    public boolean isMaintenance() {
        return maintenance;
    }

    public boolean isShown() {
        return maintenance
                || (strict && !set.parts().opening().waits() && set.known().isEmpty());
    }

    /** Whether a former standalone server must appear uninitiated. */
    public boolean awaitsInitiate() {
        return strict && set.parts().opening().waits() && set.known().isEmpty();
    }

    /** Throws NoReplicationEnabled if the member appears as a standalone server. */
    public void checkReplicated() {
        if (isShown()) {
            throw ErrorCode.NO_REPLICATION_ENABLED.because("not running with --replSet");
        }
    }

    /** Throws unless the member shows a configuration. */
    public void checkInitiated() {
        checkReplicated();
        if (awaitsInitiate()) {
            throw ReplicaSet.notInitialized();
        }
    }
}
