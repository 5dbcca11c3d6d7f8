package io.ostraka.sharding.lock;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** A resource and the mode in which an operation uses it. */
@NullMarked
record Lock(Resource resource, String name, Mode mode) {
    enum Resource {
        /** The list of shards, with their addresses and zones. */
        TOPOLOGY,
        /** A shard's membership in the cluster. */
        SHARD,
        /** A shard's outgoing migrations. */
        DONOR,
        /** A shard's incoming migrations. */
        RECIPIENT,
        DATABASE,
        /** The choice of a database's primary shard. */
        PRIMARY,
        /** A collection's name, options and indexes. */
        COLLECTION,
        /** A collection's shard key and the owners of its chunks. */
        CHUNKS
    }

    /** Each mode except {@code EXCLUSIVE} is compatible with itself, and with no other. */
    enum Mode {
        /** Needs the resource to stay as it is. */
        SHARED,
        /** Changes a part of the resource. */
        INTENT_EXCLUSIVE,
        EXCLUSIVE;

        Lock on(Resource resource, Object name) {
            return new Lock(resource, name.toString(), this);
        }
    }

    boolean conflictsWith(Lock other) {
        return resource == other.resource && name.equals(other.name) && (mode != other.mode || mode == Mode.EXCLUSIVE);
    }

    boolean isWithin(String database) {
        return switch (resource) {
            case DATABASE, PRIMARY -> name.equals(database);
            case COLLECTION, CHUNKS -> name.startsWith(database + ".");
            case TOPOLOGY, SHARD, DONOR, RECIPIENT -> false;
        };
    }

    @Override
    public String toString() {
        return resource.name().toLowerCase(Locale.ROOT) + " '" + name + "'";
    }
}
